/* Vectors and jump table, and what wants ARMv7-M. All else is compiled for a Cortex-M0+, which an M3 runs. */
    .syntax unified
    .cpu cortex-m3
    .thumb
    .section .vectors, "ax"
    .word interrupt_stack_top
    .word reset
    .word watchdog_interrupt     /* NMI */
    .rept 11
    .word fault
    .endr
    .word switch_tasks           /* PendSV */
    .word scheduler_tick         /* SysTick */
    .word uart_rx_interrupt      /* 0 */
    .word uart_tx_interrupt      /* 1 */
    .rept 30
    .word fault
    .endr
#include "../cortex-m0plus/jump-table.h"

    .text
    .thumb_func
switch_tasks:
    mrs r0, psp
    stmdb r0!, {r4-r11}
    bl scheduler_switch
    ldmia r0!, {r4-r11}
    msr psp, r0
    mvn lr, #2                   /* back to a task, on its own stack */
    bx lr

    /* The task's stacked program counter says where. */
    .thumb_func
fault:
    mrs r0, psp
    ldr r1, [r0, #24]
    movs r0, #0
    bl base_panic

    .global divide32
    .thumb_func
divide32:
    udiv r2, r0, r1
    mls r1, r2, r1, r0
    mov r0, r2
    bx lr
