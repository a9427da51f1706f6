/*
 * What the RP2350's boot ROM looks for at the start of flash: a stack pointer, an entry point, and a closed
 * loop of blocks, one of which is an IMAGE_DEF. The code of boot2.c lies between the two blocks. The ROM
 * therefore stays in its boot loader if either page of the second stage is missing.
 */
#define BLOCK_START 0xffffded3
#define BLOCK_END 0xab123579
/* Each item has its type in the lowest byte, and a size of one word. */
#define SECURE_ARM_EXECUTABLE_FOR_RP2350 0x10210142
#define IGNORED_ITEM 0x000001fe
#define LAST_ITEM 0x000001ff

    .section .boot2.a, "a"
    .balign 4
    .word stack_top, boot2
    /* The toolchain writes the count of the image's words and their sum. */
    .global image_words, image_sum
image_words: .word 0
image_sum: .word 0
first:
    .word BLOCK_START, SECURE_ARM_EXECUTABLE_FOR_RP2350, LAST_ITEM, second - first, BLOCK_END

    .section .boot2.c, "a"
    .balign 4
second:
    .word BLOCK_START, IGNORED_ITEM, LAST_ITEM, first - second, BLOCK_END
