/**
 * The arithmetic of abi.def for relocatable images, taken from the C compiler's own library. `arithmetic_X`
 * stands for the entry `__aeabi_X`. On RISC-V, the two divisions of 64 bits return only the quotient.
 */
#pragma once
#include "double-sum.h"

#ifdef __arm__
#define FROM_LIBRARY(arm_name, generic_name) void arithmetic_##arm_name(void) __asm__("__aeabi_" #arm_name);
#define COMPARISON(name, operator) FROM_LIBRARY(name, )
#else
#define FROM_LIBRARY(arm_name, generic_name) void arithmetic_##arm_name(void) __asm__("__" #generic_name);
#define COMPARISON(name, operator) static int arithmetic_##name(double x, double y) { return x operator y; }
#endif

FROM_LIBRARY(uldivmod, udivdi3)
FROM_LIBRARY(ldivmod, divdi3)
FROM_LIBRARY(llsl, ashldi3)
FROM_LIBRARY(llsr, lshrdi3)
FROM_LIBRARY(lasr, ashrdi3)
#ifdef HAS_OWN_DOUBLE_SUM
#define arithmetic_dadd double_sum
#define arithmetic_dsub double_difference
#else
FROM_LIBRARY(dadd, adddf3)
FROM_LIBRARY(dsub, subdf3)
#endif
FROM_LIBRARY(dmul, muldf3)
FROM_LIBRARY(ddiv, divdf3)
FROM_LIBRARY(d2iz, fixdfsi)
FROM_LIBRARY(d2uiz, fixunsdfsi)
FROM_LIBRARY(d2lz, fixdfdi)
FROM_LIBRARY(d2ulz, fixunsdfdi)
FROM_LIBRARY(i2d, floatsidf)
FROM_LIBRARY(ui2d, floatunsidf)
FROM_LIBRARY(l2d, floatdidf)
FROM_LIBRARY(ul2d, floatundidf)
FROM_LIBRARY(fadd, addsf3)
FROM_LIBRARY(fsub, subsf3)
FROM_LIBRARY(fmul, mulsf3)
FROM_LIBRARY(fdiv, divsf3)
FROM_LIBRARY(f2iz, fixsfsi)
FROM_LIBRARY(f2uiz, fixunssfsi)
FROM_LIBRARY(f2lz, fixsfdi)
FROM_LIBRARY(f2ulz, fixunssfdi)
FROM_LIBRARY(i2f, floatsisf)
FROM_LIBRARY(ui2f, floatunsisf)
FROM_LIBRARY(l2f, floatdisf)
FROM_LIBRARY(ul2f, floatundisf)
FROM_LIBRARY(f2d, extendsfdf2)
FROM_LIBRARY(d2f, truncdfsf2)
COMPARISON(dcmpeq, ==)
COMPARISON(dcmplt, <)
COMPARISON(dcmple, <=)
COMPARISON(dcmpge, >=)
COMPARISON(dcmpgt, >)

/* The other processors have instructions for these. */
#ifdef __ARM_ARCH_6M__
FROM_LIBRARY(uidivmod, )
FROM_LIBRARY(idivmod, )
#else
#define arithmetic_uidivmod 0
#define arithmetic_idivmod 0
#endif

/* No relocatable image calls these. */
#define arithmetic_uidiv 0
#define arithmetic_idiv 0
#define arithmetic_lmul 0
#define arithmetic_dcmpun 0
#define arithmetic_fcmpeq 0
#define arithmetic_fcmplt 0
#define arithmetic_fcmple 0
#define arithmetic_fcmpge 0
#define arithmetic_fcmpgt 0
#define arithmetic_fcmpun 0
