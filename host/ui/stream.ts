/**
 * One event stream for all tabs of a browser, in a worker that they share: a browser opens six connections to
 * a server, and the seventh tab would wait for ever. Where there are no such workers (some phones) each tab
 * has its own.
 */
import { listen, type StreamListener } from "./source.ts";
import type { FromWorker, ToWorker } from "./stream-worker.ts";

/** Gives what closes it. */
export function openStream(path: string, listener: StreamListener): () => void {
  const url = new URL(path, document.baseURI).href;
  const script = document.querySelector<HTMLMetaElement>('meta[name="stream"]')?.content;
  if (script === undefined || typeof SharedWorker === "undefined") return listen(url, listener);
  const { port } = new SharedWorker(script, { type: "module", name: "tardigrade" });
  const say = (message: ToWorker): void => port.postMessage(message);
  port.onmessage = ({ data }: MessageEvent<FromWorker>) => {
    if (typeof data === "string") listener[data]();
    else for (const event of data) listener.message(event);
  };
  const leave = (): void => say("leave");
  // A tab that is closed says nothing else; one that comes back from the browser's cache joins again.
  const come = ({ persisted }: PageTransitionEvent): void => {
    if (persisted) say({ join: url });
  };
  addEventListener("pagehide", leave);
  addEventListener("pageshow", come);
  say({ join: url });
  return () => {
    leave();
    removeEventListener("pagehide", leave);
    removeEventListener("pageshow", come);
    port.close();
  };
}
