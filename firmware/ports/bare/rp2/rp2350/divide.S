/* The RP2350 has no divider in its SIO, because its processor can divide. */
    .syntax unified
    .cpu cortex-m33
    .thumb
    .text
    .global divide32
    .thumb_func
divide32:
    udiv r2, r0, r1
    muls r1, r2
    subs r1, r0, r1
    movs r0, r2
    bx lr
    /* The linker must take the image for ARMv6-M code, as all the rest is. */
    .cpu cortex-m0plus
