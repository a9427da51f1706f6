/** Sends the replaced ranges that the fleet server has missed, with what the history has in them now. */
import { pagesOf, readEntries } from "../../../../store/history/entries.ts";
import { type Replaced, replacedOf } from "../../../../store/history/replaced.ts";
import type { Series } from "../../../../store/history/series.ts";
import { seriesKey } from "../../../../store/history/streams.ts";
import { EDIT_ENTRIES, splitEdit } from "../../../data/ingest/history-edit.ts";
import { newId } from "../../../feature-api/neighbours.ts";
import { editFields } from "../edit-message.ts";
import { uplinkMessage } from "../forwarder-message.ts";
import type { ReadingsRound } from "./readings.ts";

type Round = Pick<ReadingsRound, "host" | "talk" | "delivered">;

export async function compareReplacements(round: Round): Promise<void> {
  const { host, talk, delivered } = round;
  for (const { id: device, edited = [] } of [...host.projection.rows.values()])
    for (const { metric } of edited)
      for (const ranges of talk.pages(replacedOf(host.state, seriesKey(device, metric)))) {
        await delivered();
        for (const range of await talk.ask("replaced", { device, metric, ranges }))
          await sendRange(round, { device, metric }, range);
      }
}

async function sendRange(
  { host, talk, delivered }: Round,
  { device, metric }: Series,
  range: Replaced,
): Promise<void> {
  const { state, clock, history, random } = host;
  const series = seriesKey(device, metric);
  const unit = host.row(device)?.values[metric]?.unit ?? "";
  const length = Math.min(EDIT_ENTRIES.countMax, talk.limitFor(EDIT_ENTRIES.bytesMax));
  for (const page of pagesOf(state, series, range)) {
    await delivered();
    const entries = readEntries(state, series, page, clock.wallMs() - history.retentionMs.raw);
    const edit = { ...range, ...page, metric, unit, entries, replaces: true };
    // Version 0.4.0 may have stored the edit's own id in the database without applying the edit.
    await talk.send(
      splitEdit(state, series, edit, length).map((one) =>
        uplinkMessage({ ...editFields(device, one), id: newId(random) }),
      ),
    );
  }
}
