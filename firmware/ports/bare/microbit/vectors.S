/* The vectors, followed by the jump table. A Cortex-M0 has the same instructions as a Cortex-M0+. */
    .syntax unified
    .cpu cortex-m0
    .thumb
    .section .vectors, "ax"
    .balign 4
    .word stack_top
    .word reset
    .rept 16
    .word fault
    .endr
    .word uart_interrupt         /* IRQ_UART0 */
    .rept 5
    .word fault
    .endr
    .word timer_interrupt        /* IRQ_TIMER0 */
    .rept 23
    .word fault
    .endr
#include "../cortex-m0plus/jump-table.h"

    /* Reports the stacked program counter. */
    .text
    .thumb_func
fault:
    ldr r1, [sp, #24]
    movs r0, #0
    bl base_panic
