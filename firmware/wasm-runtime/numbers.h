/**
 * WebAssembly's number types and operators, under the names that wasm2c uses. Define TRAP(kind) before you
 * include this.
 */
#pragma once
#include <math.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

typedef uint8_t u8;
typedef int8_t s8;
typedef uint16_t u16;
typedef int16_t s16;
typedef uint32_t u32;
typedef int32_t s32;
typedef uint64_t u64;
typedef int64_t s64;
typedef float f32;
typedef double f64;

#define UNLIKELY(x) __builtin_expect(!!(x), 0)
#define MAYBE_UNUSED __attribute__((unused))
#define UNREACHABLE TRAP(UNREACHABLE)

#define DEFINE_REINTERPRET(name, from, to) \
  static inline to name(from x) {          \
    to result;                             \
    memcpy(&result, &x, sizeof result);    \
    return result;                         \
  }
DEFINE_REINTERPRET(f32_reinterpret_i32, u32, f32)
DEFINE_REINTERPRET(i32_reinterpret_f32, f32, u32)
DEFINE_REINTERPRET(f64_reinterpret_i64, u64, f64)
DEFINE_REINTERPRET(i64_reinterpret_f64, f64, u64)

/* Integers */

#define I32_CLZ(x) ((x) ? (u32)__builtin_clz(x) : 32)
#define I64_CLZ(x) ((x) ? (u64)__builtin_clzll(x) : 64)
#define I32_CTZ(x) ((x) ? (u32)__builtin_ctz(x) : 32)
#define I64_CTZ(x) ((x) ? (u64)__builtin_ctzll(x) : 64)
#define I32_POPCNT(x) ((u32)__builtin_popcount(x))
#define I64_POPCNT(x) ((u64)__builtin_popcountll(x))

#define DEFINE_DIVISION(bits)                                                              \
  static inline MAYBE_UNUSED u##bits I##bits##_DIV_S(u##bits x, u##bits y) {               \
    if (UNLIKELY(y == 0)) TRAP(DIVIDE_BY_ZERO);                                               \
    if (UNLIKELY((s##bits)x == INT##bits##_MIN && (s##bits)y == -1)) TRAP(INTEGER_OVERFLOW);   \
    return (u##bits)((s##bits)x / (s##bits)y);                                             \
  }                                                                                        \
  static inline MAYBE_UNUSED u##bits I##bits##_REM_S(u##bits x, u##bits y) {               \
    if (UNLIKELY(y == 0)) TRAP(DIVIDE_BY_ZERO);                                               \
    if (UNLIKELY((s##bits)y == -1)) return 0;                                              \
    return (u##bits)((s##bits)x % (s##bits)y);                                             \
  }
DEFINE_DIVISION(32)
DEFINE_DIVISION(64)
#define DIV_U(x, y) (UNLIKELY((y) == 0) ? TRAP(DIVIDE_BY_ZERO) : (x) / (y))
#define REM_U(x, y) (UNLIKELY((y) == 0) ? TRAP(DIVIDE_BY_ZERO) : (x) % (y))

#define ROTATE(x, left, bits) (((x) << ((left) & (bits - 1))) | ((x) >> ((bits - (left)) & (bits - 1))))
#define I32_ROTL(x, y) ROTATE(x, (u32)(y), 32)
#define I64_ROTL(x, y) ROTATE(x, (u32)(y), 64)
#define I32_ROTR(x, y) ROTATE(x, 32 - ((u32)(y) & 31), 32)
#define I64_ROTR(x, y) ROTATE(x, 64 - ((u32)(y) & 63), 64)

/* Floating point */

#define DEFINE_FLOAT(type, suffix, bits, quiet_bit)                                              \
  static inline MAYBE_UNUSED type wasm_quiet##suffix(type x) {                                   \
    if (UNLIKELY(x != x)) return f##bits##_reinterpret_i##bits(i##bits##_reinterpret_f##bits(x) | quiet_bit); \
    return x;                                                                                    \
  }                                                                                              \
  static inline MAYBE_UNUSED type wasm_fabs##suffix(type x) {                                    \
    return f##bits##_reinterpret_i##bits(i##bits##_reinterpret_f##bits(x) & ~((u##bits)1 << (bits - 1))); \
  }                                                                                              \
  static inline MAYBE_UNUSED type wasm_floor##suffix(type x) { return wasm_quiet##suffix(floor##suffix(x)); }         \
  static inline MAYBE_UNUSED type wasm_ceil##suffix(type x) { return wasm_quiet##suffix(ceil##suffix(x)); }           \
  static inline MAYBE_UNUSED type wasm_trunc##suffix(type x) { return wasm_quiet##suffix(trunc##suffix(x)); }         \
  static inline MAYBE_UNUSED type wasm_nearbyint##suffix(type x) { return wasm_quiet##suffix(rint##suffix(x)); }      \
  static inline MAYBE_UNUSED type wasm_sqrt##suffix(type x) { return wasm_quiet##suffix(sqrt##suffix(x)); }           \
  static inline MAYBE_UNUSED type float_min##suffix(type x, type y) {                            \
    if (UNLIKELY(x != x || y != y)) return NAN;                                                  \
    if (UNLIKELY(x == 0 && y == 0)) return signbit(x) ? x : y;                                   \
    return x < y ? x : y;                                                                        \
  }                                                                                              \
  static inline MAYBE_UNUSED type float_max##suffix(type x, type y) {                            \
    if (UNLIKELY(x != x || y != y)) return NAN;                                                  \
    if (UNLIKELY(x == 0 && y == 0)) return signbit(x) ? y : x;                                   \
    return x > y ? x : y;                                                                        \
  }
DEFINE_FLOAT(f32, f, 32, 0x00400000u)
DEFINE_FLOAT(f64, , 64, 0x0008000000000000ull)
/* One macro for both types, as wasm2c has it. */
#define FMIN(x, y) _Generic((x), f32: float_minf, default: float_min)(x, y)
#define FMAX(x, y) _Generic((x), f32: float_maxf, default: float_max)(x, y)

#define DEFINE_TRUNCATION(to, signed_to, from, name, above, below, low, high)     \
  static inline MAYBE_UNUSED to name(from x) {                                    \
    if (UNLIKELY(!(x above) || !(x below))) TRAP(INVALID_CONVERSION); /* NaN too */ \
    return (to)(signed_to)x;                                                      \
  }                                                                               \
  static inline MAYBE_UNUSED to name##_SATURATED(from x) {                        \
    if (UNLIKELY(x != x)) return 0;                                               \
    if (UNLIKELY(!(x above))) return (to)low;                                     \
    if (UNLIKELY(!(x below))) return (to)high;                                    \
    return (to)(signed_to)x;                                                      \
  }
DEFINE_TRUNCATION(u32, s32, f32, I32_TRUNC_S_F32, >= -2147483648.f, < 2147483648.f, INT32_MIN, INT32_MAX)
DEFINE_TRUNCATION(u32, s32, f64, I32_TRUNC_S_F64, > -2147483649., < 2147483648., INT32_MIN, INT32_MAX)
DEFINE_TRUNCATION(u32, u32, f32, I32_TRUNC_U_F32, > -1.f, < 4294967296.f, 0, UINT32_MAX)
DEFINE_TRUNCATION(u32, u32, f64, I32_TRUNC_U_F64, > -1., < 4294967296., 0, UINT32_MAX)
DEFINE_TRUNCATION(u64, s64, f32, I64_TRUNC_S_F32, >= -0x1p63f, < 0x1p63f, INT64_MIN, INT64_MAX)
DEFINE_TRUNCATION(u64, s64, f64, I64_TRUNC_S_F64, >= -0x1p63, < 0x1p63, INT64_MIN, INT64_MAX)
DEFINE_TRUNCATION(u64, u64, f32, I64_TRUNC_U_F32, > -1.f, < 0x1p64f, 0, UINT64_MAX)
DEFINE_TRUNCATION(u64, u64, f64, I64_TRUNC_U_F64, > -1., < 0x1p64, 0, UINT64_MAX)
#define I32_TRUNC_SAT_S_F32 I32_TRUNC_S_F32_SATURATED
#define I32_TRUNC_SAT_S_F64 I32_TRUNC_S_F64_SATURATED
#define I32_TRUNC_SAT_U_F32 I32_TRUNC_U_F32_SATURATED
#define I32_TRUNC_SAT_U_F64 I32_TRUNC_U_F64_SATURATED
#define I64_TRUNC_SAT_S_F32 I64_TRUNC_S_F32_SATURATED
#define I64_TRUNC_SAT_S_F64 I64_TRUNC_S_F64_SATURATED
#define I64_TRUNC_SAT_U_F32 I64_TRUNC_U_F32_SATURATED
#define I64_TRUNC_SAT_U_F64 I64_TRUNC_U_F64_SATURATED
