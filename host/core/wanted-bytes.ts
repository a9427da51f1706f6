/** Bytes, where programs without types give a text: copied as it is, it would be as many zeros. */
import { TardigradeError } from "../../protocols/error.ts";

/** The bytes as they are, or ARGUMENT. `what` begins the sentence. */
export function wantedBytes<Bytes extends Uint8Array>(component: string, what: string, value: Bytes): Bytes {
  if (ArrayBuffer.isView(value) && value.BYTES_PER_ELEMENT === 1) return value;
  const help = typeof value === "string" ? " To convert a string, use new TextEncoder().encode(text)." : "";
  throw new TardigradeError("ARGUMENT", `${what} must be a Uint8Array, not a ${typeof value}.${help}`, {
    context: { component },
  });
}
