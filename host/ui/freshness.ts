/** A frozen server and a cut cable cause no error. So every page asks regularly, and takes silence for a lost server. */
import { after } from "./clock.ts";

const SILENCE_MS = 15_000;

let reads = new AbortController();

/** Ends every read when the server is given up, because a browser has only six connections to it. */
export const readsSignal = (): AbortSignal => reads.signal;

/** Waits for the answer to a page's regular request, and rejects if the server is silent. */
export function unlessSilent<T>(answer: Promise<T>): Promise<T> {
  const { promise, reject } = Promise.withResolvers<never>();
  const cancel = after(SILENCE_MS, () => {
    reject(new Error("The server does not answer."));
    reads.abort();
    reads = new AbortController();
  });
  return Promise.race([answer, promise]).finally(cancel);
}
