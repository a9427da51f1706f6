/** The audit log gets an entry for each of many devices, and is searched for the oldest of them. */
import { ADMIN, idOf } from "../requests/customer-site.ts";
import { countIn, type TimedSite } from "./timed-site.ts";
import { requireCount, type Timings } from "./timings.ts";

const PLACE = "cellar";
const IN_FLIGHT = 50;

export async function timeAudit(timed: TimedSite, entries: number, timings: Timings): Promise<void> {
  const note = timings.of(entries, "entries");
  const move = (at: number): Promise<string> =>
    timed.site.ask(`/api/devices/${idOf(at)}`, ADMIN, "PATCH", { place: PLACE });
  note(
    "audited changes of devices, HTTP",
    await timed.workMs(async () => {
      for (let at = 0; at < entries; at += IN_FLIGHT)
        await Promise.all(
          Array.from({ length: Math.min(IN_FLIGHT, entries - at) }, (_, more) => move(at + more)),
        );
    }),
  );
  const path = `/api/audit?device=${idOf(0)}&text=${PLACE}`;
  note(
    "the audit log of one device, HTTP",
    await timed.requestMs(async () =>
      requireCount("entries", (await timed.get<{ entries: unknown[] }>(path)).entries.length, 1),
    ),
  );
  note(
    "the audit log of one device, tardi audit search",
    await timed.commandMs(["audit", "search", PLACE, "--device", idOf(0)], ({ stdout }) =>
      requireCount("entries", countIn(stdout, new RegExp(idOf(0))), 1),
    ),
  );
}
