/*
 * The jump table of abi.def, for a port's vectors.S behind its vectors: twelve bytes an entry, the branch
 * and where it goes. An entry changes no register, because the compiler's arithmetic passes arguments in all
 * of r0 to r3 and expects ip alone to be lost.
 */
    .macro ENTRY_STUB function
    push {r0, r1}
    ldr.n r0, 1f
    str r0, [sp, #4]
    pop {r0, pc}
1:  .word \function
    .endm

#define ENTRY(name, function) ENTRY_STUB function
#include "../common/abi.def"
