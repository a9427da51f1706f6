/** Callers that each keep a connection, and ask again as soon as they have an answer. Nothing is repeated. */
import { crc32 } from "node:zlib";
import { Client } from "undici";

export interface Load {
  /** Of each request that got 200, sorted. */
  readonly tookMs: Float64Array;
  readonly failures: readonly string[];
  /** Counts every attempt to connect. A server that dies can reset one before the client sees it open. */
  readonly connections: number;
  readonly wallMs: number;
  readonly checksum: number;
}

export async function load(
  url: string,
  options: {
    readonly connections: number;
    readonly headers?: Record<string, string>;
    /** Whether a caller that has made so many requests makes another. */
    readonly goesOn: (made: number) => boolean;
  },
): Promise<Load> {
  const { headers = {}, goesOn } = options;
  const tookMs: number[] = [];
  const failures: string[] = [];
  let [connections, checksum] = [0, 0];
  const call = async (): Promise<void> => {
    const count = (): void => {
      connections += 1;
    };
    const client = new Client(url).on("connect", count).on("connectionError", count);
    for (let made = 0; goesOn(made); made += 1) {
      const beganMs = performance.now();
      try {
        const { statusCode, body } = await client.request({
          method: "GET",
          path: "/a/b",
          headers,
          idempotent: false,
        });
        const text = await body.text();
        if (statusCode !== 200) throw new Error(`${statusCode} ${text}`);
        tookMs.push(performance.now() - beganMs);
        checksum = (checksum + crc32(text)) >>> 0;
      } catch (error) {
        failures.push(String(error));
      }
    }
    await client.close();
  };
  const beganMs = performance.now();
  await Promise.all(Array.from({ length: options.connections }, call));
  const wallMs = performance.now() - beganMs;
  return { tookMs: Float64Array.from(tookMs).sort(), failures, connections, wallMs, checksum };
}
