/* The base on an MPS2. The toolchain defines the addresses and sizes, from the board's definition. */
MEMORY {
  flash (rx) : ORIGIN = FLASH_ADDRESS, LENGTH = FLASH_BYTES
  ram (rw) : ORIGIN = RAM_ADDRESS, LENGTH = RAM_BYTES
}
ENTRY(reset)
SECTIONS {
  .text : { KEEP(*(.vectors)) *(.text*) *(.rodata*) . = ALIGN(4); } > flash
  /* The base task's stack comes first: an app's limit is counted from the RAM's beginning. */
  .stack RAM_ADDRESS (NOLOAD) : { stack_bottom = .; . += STACK_BYTES; stack_top = .; } > ram
  .data RAM_ADDRESS + STACK_BYTES : { data_start = .; *(.data*) . = ALIGN(4); data_end = .; } > ram AT> flash
  data_load = LOADADDR(.data);
  .bss ALIGN(8) (NOLOAD) : { bss_start = .; *(.bss*) *(COMMON) . = ALIGN(4); bss_end = .; } > ram
  .noinit ALIGN(8) (NOLOAD) : { *(.noinit*) . = ALIGN(8) + 512; interrupt_stack_top = .; ram_end = .; } > ram
  /DISCARD/ : { *(.ARM.exidx*) *(.ARM.extab*) *(.comment) *(.ARM.attributes) }
}
