/**
 * Message kinds and fields that devices send and that are newer than protocol 1.3, in rows of three bytes:
 * kind, key, minor version. Key 0 stands for the whole kind.
 *
 * It repeats `since` of protocols/table.ts; test/protocols/since.test.ts says what it must be.
 */
export const NEWER_ROWS: u32 = 28;
export const NEWER_FIELDS: usize = memory.data<u8>([
  4, 7, 12, 4, 8, 12, 4, 13, 14, 4, 14, 14, 4, 15, 15, 5, 13, 14, 5, 15, 15, 6, 13, 14, 7, 13, 14, 7, 14, 20,
  10, 4, 17, 10, 5, 18, 10, 6, 18, 10, 7, 19, 10, 12, 20, 19, 0, 10, 19, 11, 15, 19, 12, 17, 19, 13, 17, 19,
  14, 17, 21, 0, 11, 21, 16, 15, 21, 17, 20, 24, 0, 13, 25, 0, 14, 25, 8, 14, 26, 0, 15, 27, 0, 19,
]);
