/*
 * An app in a slot. The toolchain defines SLOT_ADDRESS, SLOT_BYTES, RAM_ADDRESS, RAM_BYTES and
 * app_stack_limit.
 */
MEMORY {
  slot (rx) : ORIGIN = SLOT_ADDRESS, LENGTH = SLOT_BYTES
  ram (rw) : ORIGIN = RAM_ADDRESS, LENGTH = RAM_BYTES
}
ENTRY(app_image)
SECTIONS {
  .image : { image_start = .; KEEP(*(.image)) *(.text*) *(.rodata*) . = ALIGN(4); } > slot
  /* Nothing copies initial values: an app's globals and memory are set by app_instantiate(). */
  .data RAM_ADDRESS : { ram_start = .; *(.data*) } > ram
  .bss ALIGN(8) (NOLOAD) : { *(.bss*) *(COMMON) *(.noinit*) . = ALIGN(8); ram_end = .; } > ram
  ASSERT(SIZEOF(.data) == 0, "an app has no initialised data")
  /DISCARD/ : { *(.ARM.exidx*) *(.ARM.extab*) *(.comment) *(.ARM.attributes) }
}
