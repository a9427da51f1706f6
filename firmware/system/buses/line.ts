/** What hal_line() does with a pin. */
export const LINE_LOW: u32 = 0;
export const LINE_HIGH: u32 = 1;
/** Not driven, and weakly pulled up. */
export const LINE_RELEASED: u32 = 2;
