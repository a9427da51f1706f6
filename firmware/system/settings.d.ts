/** The toolchain defines this for the compact build only (sizes.ts). */
declare const COMPACT_SYSTEM: i32;
