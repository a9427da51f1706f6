/**
 * The site as one Sparkplug B edge node, run by the node that speaks for it. Values go out; nothing is
 * written.
 */
import { DISK_FAILURES, ignoring, OUTAGES } from "../../../../protocols/dropped-errors.ts";
import type { Store } from "../../../cluster/records/store.ts";
import type { ConnectOnce } from "../../../io/seams.ts";
import type { Feature } from "../../feature-api/feature.ts";
import { UnsetClockWait } from "../forwarding/unset-clock-wait.ts";
import { Cursor } from "./cursor.ts";
import { NodeSession, type SparkplugOptions } from "./session.ts";

const AGAIN_MS = 2000;
const ALERT_MS = 60_000;

/** `site`: its store, where it has several nodes. */
export function sparkplug(options: SparkplugOptions, site: Store | undefined): Feature {
  return (host) => {
    const { clock, monitor, ownership } = host;
    const cursor = new Cursor(host, site);
    const unset = new UnsetClockWait(clock, host.projection.interpreter);
    const closing = new AbortController();
    let session: NodeSession | undefined;
    let running: Promise<void> | undefined;
    let failure: { readonly message: string; readonly atMs: number } | undefined;
    let attempts = 0;
    let wellMs = clock.monotonicMs();
    const attempt = async (): Promise<void> => {
      if (!ownership.isSpokesman) return;
      // A birth has the time and the newest values.
      if (unset.holdsTime(clock.wallMs()))
        throw new Error("The gateway's clock is not set. Check its time server with `timedatectl`.");
      if (!host.time.isSettled()) return;
      session = new NodeSession(host, options, await cursor.beginSession(), unset);
      const connect = options.servers[attempts++ % options.servers.length] as ConnectOnce;
      await session.run(
        (given) => connect({ ...given, onUnreached: () => cursor.unreached() }),
        closing.signal,
      );
    };
    const begin = (): void => {
      if (closing.signal.aborted) return;
      running = attempt()
        .catch(({ message }: Error) => {
          failure = { message, atMs: clock.monotonicMs() };
        })
        .then(() => void clock.alarm(AGAIN_MS, begin, { background: true }));
    };
    const lookAgain = (): void => {
      if (session !== undefined) session.isStale = true;
    };
    const tick = (): void => {
      const nowMs = clock.monotonicMs();
      lookAgain();
      // It only stays behind, and more is sent again.
      cursor.tick(session?.sent).catch(ignoring(OUTAGES, DISK_FAILURES));
      if (session?.sent !== undefined || !ownership.isSpokesman) wellMs = nowMs;
      if (nowMs - wellMs < ALERT_MS) return monitor.clear("sparkplug");
      const why =
        failure && nowMs - failure.atMs < ALERT_MS / 2
          ? failure.message
          : `The host ${options.primaryHost} is not online.`;
      monitor.raise("sparkplug", {
        code: "FORWARD_BLOCKED",
        message: `Readings cannot be sent to Sparkplug, and wait in the log. ${why}`,
        advice: "Check the Sparkplug broker and the primary host application.",
      });
    };
    clock.alarm(0, begin);
    return {
      ...{ name: "sparkplug", presence: lookAgain, tick },
      close: () => {
        closing.abort();
        return running;
      },
    };
  };
}
