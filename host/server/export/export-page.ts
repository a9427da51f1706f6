/** Reads one page of an export as text. */

import { TEXT_FORMATS, type TextResolution } from "../../observe/history-text.ts";
import type { HistoryQuery } from "../../store/history/history.ts";
import type { StateReader } from "../../store/state-store.ts";
import { exportPoints } from "./export-points.ts";
import { readBesideGateway } from "./read-only-state.ts";

export interface PageForm {
  readonly resolution: TextResolution;
  readonly timeZone?: string | undefined;
  readonly format: keyof typeof TEXT_FORMATS;
}

export interface Source {
  readonly saved: StateReader;
  /** Returns the saved state with the unsaved readings (with-unsaved.ts). */
  readonly reader: () => StateReader;
}

export interface TextPage {
  readonly text: Uint8Array<ArrayBuffer>;
  readonly rows: number;
  readonly nextMs: number | undefined;
}

export function readPage({ saved, reader }: Source, query: HistoryQuery, form: PageForm): Promise<TextPage> {
  const { resolution, format, timeZone } = form;
  return readBesideGateway(saved, () => {
    const { points, nextMs } = exportPoints(reader(), query, resolution, timeZone);
    const lines = TEXT_FORMATS[format].lines(query, resolution, points);
    return { text: new TextEncoder().encode(lines.join("")), rows: lines.length, nextMs };
  });
}
