/*
 * The base on an RP2040 or RP2350. The toolchain defines the addresses and sizes, from the board's
 * definition.
 */
MEMORY {
  flash (rx) : ORIGIN = FLASH_ADDRESS, LENGTH = FLASH_BYTES
  ram (rwx) : ORIGIN = RAM_ADDRESS, LENGTH = RAM_BYTES
}
ENTRY(boot2)
SECTIONS {
  .boot2 : { KEEP(*(SORT(.boot2*))) . = BOOT2_BYTES; } > flash = 0
  .vectors : { KEEP(*(.vectors)) } > flash
  .text : { *(.text*) *(.rodata*) . = ALIGN(4); } > flash
  /*
   * The stack comes first: what runs over its end leaves the RAM and faults at once. Addresses are given, not
   * left to follow: an
   *      empty section once put memory into flash.
   */
  .stack RAM_ADDRESS (NOLOAD) : { stack_bottom = .; . += STACK_BYTES; stack_top = .; } > ram
  .data RAM_ADDRESS + STACK_BYTES : { data_start = .; *(.data*) *(.ramcode*) . = ALIGN(4); data_end = .; } > ram AT> flash
  data_load = LOADADDR(.data);
  .bss ALIGN(8) (NOLOAD) : { bss_start = .; *(SORT_BY_ALIGNMENT(.bss*)) *(COMMON) . = ALIGN(4); bss_end = .; } > ram
  .noinit ALIGN(8) (NOLOAD) : { *(.noinit*) . = ALIGN(8); ram_end = .; } > ram
  /* Of a base that takes updates: the next base must find what this one retains. */
  .arena (DEFINED(ARENA_ADDRESS) ? ARENA_ADDRESS : .) (NOLOAD) : { *(.arena) } > ram
  /DISCARD/ : { *(.ARM.exidx*) *(.ARM.extab*) *(.comment) *(.ARM.attributes) }
}
