/** A frozen object has this value in place of the site in its header (values.ts). */
const FROZEN: u32 = 0xffff;

export function freeze(object: u32): void {
  store<u16>(object - 6, FROZEN);
}

export function isFrozen(object: u32): bool {
  return load<u16>(object - 6) == FROZEN;
}
