/*
 * Second stage: the boot ROM copies these 252 bytes to the end of RAM, checks the CRC that the toolchain puts
 * behind them, and enters with lr 0. It makes flash readable in place by the plain read command (03h, which
 * every part knows), starts the clocks, and enters the image at 0x10000100 when that is whole. Copying a UF2
 * may end anywhere: a torn image leads back to the boot loader's drive, not into half a program.
 *
 * flash.c calls it again where the ROM left it, with an lr to return to: the ROM's own way back to reading
 * flash is slower.
 */
    .syntax unified
    .cpu cortex-m0plus
    .thumb
    .section .boot2, "ax"
    .global boot2
    .thumb_func
boot2:
    ldr r3, =0x18000000         /* SSI */
    movs r0, #0
    str r0, [r3, #0x08]         /* SSIENR: off while it is set up */
    movs r1, #4
    str r1, [r3, #0x14]         /* BAUDR: a quarter of the system clock */
    ldr r1, =0x001f0300         /* CTRLR0: 32-bit frames, command then read */
    str r1, [r3, #0x00]
    str r0, [r3, #0x04]         /* CTRLR1: one frame */
    ldr r1, =0x03000218         /* 03h, 8 bits of command, 24 of address */
    movs r2, #0xf4              /* SPI_CTRLR0 */
    str r1, [r3, r2]
    movs r1, #1
    str r1, [r3, #0x08]         /* on */
    mov r2, lr
    cmp r2, #0
    beq 1f
    bx lr

    /* The 12 MHz crystal gets 64 ms, 3,008 times 256 cycles. A Pico's needs 6 ms, other boards' all of it. */
1:  ldr r4, =0x40024000         /* XOSC */
    movs r2, #188
    lsls r2, #4
    str r2, [r4, #0x0c]         /* STARTUP */
    ldr r2, =0xfabaa0
    str r2, [r4, #0x00]         /* CTRL */
1:  ldr r2, [r4, #0x04]         /* STATUS */
    cmp r2, #0
    bpl 1b

    /* Both clocks leave the PLL before it is set up: after a debugger's reset it still runs. */
    ldr r5, =0x40008000         /* CLOCKS */
    str r0, [r5, #0x3c]         /* SYS_CTRL: the reference clock */
1:  ldr r2, [r5, #0x44]         /* SYS_SELECTED */
    lsrs r2, #1
    bcc 1b
    movs r2, #2
    str r2, [r5, #0x30]         /* REF_CTRL: the crystal */
1:  ldr r2, [r5, #0x38]         /* REF_SELECTED */
    lsrs r2, #3
    bcc 1b

    lsls r2, r1, #14
    adds r3, r5, r2             /* RESETS */
    adds r4, r2                 /* PLL_SYS */
    lsls r2, r1, #12            /* its bit in RESETS */
    ldr r6, [r3, #0x00]
    orrs r6, r2
    str r6, [r3, #0x00]
    bics r6, r2
    str r6, [r3, #0x00]
1:  ldr r6, [r3, #0x08]         /* RESET_DONE */
    tst r6, r2
    beq 1b

    /* 12 MHz * 125 / 6 / 2 = 125 MHz */
    str r1, [r4, #0x00]         /* CS: the crystal undivided */
    movs r2, #125
    str r2, [r4, #0x08]         /* FBDIV_INT */
    movs r2, #0x0c
    str r2, [r4, #0x04]         /* PWR: the oscillator, not yet what divides it */
1:  ldr r2, [r4, #0x00]
    cmp r2, #0
    bpl 1b
    movs r2, #0x62
    lsls r2, #12
    str r2, [r4, #0x0c]         /* PRIM */
    movs r2, #0x04
    str r2, [r4, #0x04]
    str r1, [r5, #0x3c]
1:  ldr r2, [r5, #0x44]
    lsrs r2, #2
    bcc 1b
    lsls r2, r1, #11
    str r2, [r5, #0x48]         /* PERI_CTRL: the UARTs take the system clock */

    /* Half a second of attempts, as the ROM gives to boot2: the supply may still be rising. */
    movs r6, #32
1:  ldr r4, =0x13000100         /* the image, past the cache */
    ldr r5, image_words
    movs r0, #0
2:  ldm r4!, {r2}
    rors r0, r1
    adds r0, r2
    subs r5, #1
    bne 2b
    ldr r2, image_sum
    cmp r0, r2
    beq enter
    subs r6, #1
    bne 1b

    /* reset_usb_boot(0, 0), which wants the crystal to run */
    movs r3, #0x14
    ldrh r0, [r3, #0]           /* the ROM's table of functions */
    ldrh r3, [r3, #4]           /* and what looks them up */
    ldr r1, ='U' | 'B' << 8
    blx r3
    mov r3, r0
    movs r0, #0
    movs r1, #0
    bx r3

enter:
    ldr r0, =0x10000100         /* vectors of the image */
    ldr r1, =0xe000ed08         /* VTOR */
    str r0, [r1]
    ldr r1, [r0]
    msr msp, r1
    ldr r1, [r0, #4]
    bx r1
    .ltorg

    /*
     * Words of the image behind these 256 bytes, and their sum, each rotated by one before the next is added:
     * the toolchain writes both.
     */
    .org 244
image_words: .word 0
image_sum: .word 0
