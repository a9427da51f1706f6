/** Makes images as MCUboot's imgtool does, for the stand-in of test/fixtures/product. */

const HEADER_BYTES = 0x200;

/** These are the texts that a firmware without an app has for `tardi release`. */
export const MARKS = {
  label: "@m4f\0tardigrade app none.",
  product: "tardigrade product=oven",
  version: "tardigrade version=3.2.0",
  mcuboot: "tardi_mcuboot cannot open MCUboot's two slots.",
  more: "",
};

/** Adds MCUboot's header, and a list behind the code whose one entry is the checksum of boot-loader.c. */
export function signedImage(code: Uint8Array): Buffer {
  const listAt = HEADER_BYTES + 4 * Math.ceil(code.length / 4);
  const image = Buffer.alloc(listAt + 12);
  image.writeUInt32LE(0x96f3b83d);
  image.writeUInt16LE(HEADER_BYTES, 8);
  image.writeUInt32LE(listAt - HEADER_BYTES, 12);
  image.set(code, HEADER_BYTES);
  let sum = 0;
  for (let at = 0; at < listAt; at += 4) sum = (Math.imul(sum, 31) + image.readUInt32LE(at)) >>> 0;
  for (const [index, half] of [0x6907, 12, 0x10, 4].entries()) image.writeUInt16LE(half, listAt + 2 * index);
  image.writeUInt32LE(sum, listAt + 8);
  return image;
}

/** Returns an image that has only those texts. */
export function markedImage(changes: Partial<typeof MARKS> = {}): Buffer {
  return signedImage(Buffer.from(`${Object.values({ ...MARKS, ...changes }).join("\0")}\0`, "latin1"));
}
