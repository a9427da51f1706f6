/** The toolchain defines this for the compact build only (sizes.ts). */
declare const COMPACT_SYSTEM: i32;
/** The toolchain defines this for the large build only (large-tables.ts). */
declare const LARGE_SYSTEM: i32;
/** The toolchain defines this for the builds that run inside a C program (program.ts). */
declare const COMPONENT_SYSTEM: i32;
