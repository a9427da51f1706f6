/**
 * How relocatable code finds its surroundings. One register points to the arena throughout, and the host puts
 * four words just below the arena:
 *
 *   │ globals │ code │ constants │ imports │ stack limit │ arena …
 *              -16    -12         -8        -4            ▲ the register
 */
import type { Builder, Part, Region } from "../builder.ts";
import { isRegister, type Operand, type Pair, type Register } from "../ir.ts";
import { binary } from "../words.ts";

/** The offsets of `struct relocatable_context` in firmware/component/image/relocatable.h. */
export const CONTEXT = { code: -16, constants: -12, imports: -8, stackLimit: -4 } as const;

export function originOf(b: Builder, arena: Register, part: Part): Register {
  if (part === "ram") return arena;
  const origin = b.code.register();
  b.emit({ op: "load", bytes: 4, defs: [origin], uses: [arena, CONTEXT[part] >>> 0] });
  return origin;
}

/**
 * Returns a base and an offset for each word of an access. `nearPart` says how much of a signed offset an
 * instruction holds. The rest is added to the base, which neighbouring accesses then share.
 */
export function placesOf(
  b: Builder,
  region: Region,
  { bytes, offset }: { bytes: number; offset: number },
  address: Operand,
  nearPart: (offset: number) => number,
): Pair[] {
  return (bytes === 8 ? [0, 4] : [0]).map((half) => {
    const whole = (region.address + offset + half + (isRegister(address) ? 0 : address)) | 0;
    const near = nearPart(whole);
    const page = binary(b, "add", region.origin, (whole - near) >>> 0);
    return [isRegister(address) ? binary(b, "add", address, page) : page, near >>> 0];
  });
}
