/** Only the builds for tests and simulations define this (checks.ts). */
declare const CHECK_INVARIANTS: i32;
