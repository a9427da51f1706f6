/** Reads and unpacks the body of a request, within a limit that holds before and after unpacking. */
import type { IncomingMessage } from "node:http";
import { gunzipSync } from "node:zlib";
import { requestError, TardigradeError } from "../../../protocols/error.ts";

/** What a chunk takes beside its bytes. A sender can make each byte a chunk. */
const CHUNK_BYTES = 200;

/** `reserve` is told of the memory that the body takes, and throws if there is no room for it. */
export async function readBody(
  request: IncomingMessage,
  bytesMax: number,
  reserve: (bytes: number) => void,
): Promise<Buffer> {
  const encoding = request.headers["content-encoding"]?.toLowerCase() || "identity";
  if (encoding !== "gzip" && encoding !== "identity")
    throw requestError("Send the body uncompressed, or with gzip.");
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of request.iterator({ destroyOnReturn: false })) {
    bytes += chunk.length;
    if (bytes > bytesMax) throw oversize(bytesMax);
    reserve(chunk.length + CHUNK_BYTES);
    chunks.push(chunk);
  }
  const body = Buffer.concat(chunks);
  if (encoding === "identity" || bytes === 0) return body;
  const unpacked = unpack(body, bytesMax);
  reserve(unpacked.length);
  return unpacked;
}

function unpack(body: Buffer, bytesMax: number): Buffer {
  try {
    return gunzipSync(body, { maxOutputLength: bytesMax });
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === "ERR_BUFFER_TOO_LARGE") throw oversize(bytesMax);
    throw new TardigradeError("REQUEST_INVALID", "The body is not valid gzip. Check Content-Encoding.", {
      cause,
    });
  }
}

function oversize(bytesMax: number): TardigradeError {
  return new TardigradeError(
    "PAYLOAD_OVERSIZE",
    `The body has more than ${bytesMax} bytes. Send less at once, or raise limits.mqttPacketBytes.`,
  );
}
