/**
 * What gateways of a site say to each other about their logs. All numbers little-endian; places and runs are
 * those of ingest/record.ts.
 *
 * ```
 *   have     1, flags u8, run f64, name length u8, name, count u16, count x (run f64, place f64), version u8
 *            flags: 1 please answer, 2 joined, 4 has holes, 8 its history differs;
 *            run and name are its own, the list is on its disk
 *   records  2, run f64, after f64, then (length u32, record) to the end: the run goes on behind `after`
 *   pull     3, run f64, after f64: send me that run, from behind this place on
 *   pullState  4, JSON: send me a page of your state
 *   6 to 9     pullDigests, digests, pullPoints, points (comparison.ts): (length u32, bytes) to the end, with
 *              the JSON first and then any points
 *   pullTime   10, askedMs f64, 0 f64: what time is it? (time/site-clock.ts)
 *   time       11, askedMs f64, wallMs f64
 *   state      12, then as raw DEFLATE (length u32, bytes) to the end: the page as JSON, and each slice's chunk
 * ```
 * Unknown kinds, flags and bytes behind a `have` are ignored. A `have` without a version counts as version 1.
 */

import { deflate, inflate } from "../../../io/deflate.ts";
import type { FileVersions } from "../../../store/files/versions.ts";
import type { Replaced } from "../../../store/history/replaced.ts";
import type { Origin } from "../ingest/record.ts";
import type { SeriesCursor, StateCursor, StatePage, StateRequest } from "../state/state-pages.ts";
import { type JsonKind, readJsonFrame } from "./frame-schemas.ts";

export type Frame =
  | {
      readonly kind: "have";
      readonly gateway: string;
      readonly run: number;
      readonly version: number;
      readonly isAsking: boolean;
      /** It has once had all that the others had. */
      readonly isJoined: boolean;
      readonly hasHoles: boolean;
      /** It has found a difference to another node that it could not repair. */
      readonly differs?: boolean;
      readonly places: ReadonlyMap<number, number>;
    }
  | {
      readonly kind: "records";
      readonly run: number;
      readonly after: number;
      readonly records: readonly Uint8Array[];
    }
  | { readonly kind: "pull"; readonly run: number; readonly after: number }
  | ({ readonly kind: "pullState" } & StateRequest)
  | (StatePage & {
      readonly kind: "state";
      /** As it was asked for. */
      readonly cursor: StateCursor;
      /** How far each run was applied to that state. */
      readonly places: Places;
    })
  | {
      readonly kind: "pullDigests";
      readonly id: number;
      readonly cursor: SeriesCursor;
      readonly sinceMs: number;
      readonly untilMs: number;
      /** Asks for the versions of the history's files instead of digests. */
      readonly wantsFiles?: boolean;
    }
  | {
      readonly kind: "digests";
      readonly id: number;
      readonly places: Places;
      readonly ranges: readonly (SeriesRange & { readonly digest: string })[];
      /** How much work the page was, in readings. */
      readonly cost: number;
      /** Absent on the last page. */
      readonly next?: SeriesCursor;
      readonly versions?: FileVersions;
    }
  | { readonly kind: "pullPoints"; readonly id: number; readonly range: SeriesRange }
  | {
      readonly kind: "points";
      readonly id: number;
      readonly places: Places;
      /** The points reach this far, which may be less than was asked for. */
      readonly toMs: number;
      readonly points: Uint8Array;
      readonly replaced?: readonly Replaced[];
    }
  | { readonly kind: "pullTime"; readonly askedMs: number }
  | { readonly kind: "time"; readonly askedMs: number; readonly wallMs: number };

type Places = readonly (readonly [run: number, place: number])[];

export interface SeriesRange extends SeriesCursor {
  readonly toMs: number;
}

export type FrameOf<Kind extends Frame["kind"]> = Extract<Frame, { kind: Kind }>;

/** Before the first record of a run. */
export const BEGINNING = -1;
/** Runs in one frame. */
export const PLACES_MAX = 4_000;

const KINDS = {
  have: 1,
  records: 2,
  pull: 3,
  pullState: 4,
  pullDigests: 6,
  digests: 7,
  pullPoints: 8,
  points: 9,
  pullTime: 10,
  time: 11,
  state: 12,
} as const;
const HEAD_BYTES = 17;
const PLACE_BYTES = 16;
const INFLATED_BYTES_MAX = 64 * 1024 * 1024;
const encoder = new TextEncoder();
const decoder = new TextDecoder();

export function encodeFrame(frame: Frame): Uint8Array {
  if (frame.kind === "have") return encodeHave(frame);
  if (frame.kind === "pullState")
    return Uint8Array.of(KINDS.pullState, ...encoder.encode(JSON.stringify(frame)));
  if (frame.kind === "state") {
    const json = JSON.stringify({ ...frame, slices: frame.slices.map(({ chunk: _, ...place }) => place) });
    const plain = withList(frame, 1, [encoder.encode(json), ...frame.slices.map(({ chunk }) => chunk)]);
    const packed = deflate(plain.subarray(1));
    const bytes = new Uint8Array(1 + packed.length);
    bytes[0] = KINDS.state;
    bytes.set(packed, 1);
    return bytes;
  }
  if (frame.kind === "points")
    return withList(frame, 1, [
      encoder.encode(JSON.stringify({ ...frame, points: undefined })),
      frame.points,
    ]);
  if (frame.kind === "pullDigests" || frame.kind === "digests" || frame.kind === "pullPoints")
    return withList(frame, 1, [encoder.encode(JSON.stringify(frame))]);
  const bytes = withList(frame, HEAD_BYTES, frame.kind === "records" ? frame.records : []);
  const view = new DataView(bytes.buffer);
  view.setFloat64(1, "run" in frame ? frame.run : frame.askedMs, true);
  if (frame.kind !== "pullTime") view.setFloat64(9, "run" in frame ? frame.after : frame.wallMs, true);
  return bytes;
}

function withList({ kind }: Frame, start: number, list: readonly Uint8Array[]): Uint8Array {
  const bytes = new Uint8Array(list.reduce((sum, item) => sum + 4 + item.length, start));
  const view = new DataView(bytes.buffer);
  bytes[0] = KINDS[kind];
  let at = start;
  for (const item of list) {
    view.setUint32(at, item.length, true);
    bytes.set(item, at + 4);
    at += 4 + item.length;
  }
  return bytes;
}

function encodeHave({
  gateway,
  run,
  version,
  isAsking,
  isJoined,
  hasHoles,
  differs = false,
  places,
}: FrameOf<"have">): Uint8Array {
  const name = encoder.encode(gateway);
  // The newest runs, where there are too many.
  const list = [...places].slice(-PLACES_MAX);
  const start = 11 + name.length;
  const bytes = new Uint8Array(start + 2 + list.length * PLACE_BYTES + 1);
  bytes[bytes.length - 1] = version;
  const view = new DataView(bytes.buffer);
  view.setUint8(0, KINDS.have);
  view.setUint8(1, (isAsking ? 1 : 0) | (isJoined ? 2 : 0) | (hasHoles ? 4 : 0) | (differs ? 8 : 0));
  view.setFloat64(2, run, true);
  view.setUint8(10, name.length);
  bytes.set(name, 11);
  view.setUint16(start, list.length, true);
  list.forEach(([one, place], index) => {
    view.setFloat64(start + 2 + index * PLACE_BYTES, one, true);
    view.setFloat64(start + 10 + index * PLACE_BYTES, place, true);
  });
  return bytes;
}

/** Undefined for what is no frame. It keeps no view of `bytes`. */
export function decodeFrame(bytes: Uint8Array): Frame | undefined {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  try {
    switch (view.getUint8(0)) {
      case KINDS.have:
        return decodeHave(bytes, view);
      case KINDS.records:
        return {
          kind: "records",
          ...originAt(view, 1),
          records: listAt(new Uint8Array(bytes), view, HEAD_BYTES),
        };
      case KINDS.pull:
        return { kind: "pull", ...originAt(view, 1) };
      case KINDS.pullState:
        return readJsonFrame("pullState", bytes.subarray(1)) as Frame;
      case KINDS.state: {
        const plain = inflate(bytes.subarray(1), INFLATED_BYTES_MAX);
        return decodeState(listAt(plain, new DataView(plain.buffer), 0));
      }
      case KINDS.pullTime:
        return { kind: "pullTime", askedMs: view.getFloat64(1, true) };
      case KINDS.time:
        return { kind: "time", askedMs: view.getFloat64(1, true), wallMs: view.getFloat64(9, true) };
      case KINDS.pullDigests:
      case KINDS.digests:
      case KINDS.pullPoints:
      case KINDS.points:
        return decodeJsonFrame(view.getUint8(0), listAt(new Uint8Array(bytes), view, 1));
      default:
        return undefined;
    }
  } catch (error) {
    if (error instanceof RangeError || error instanceof SyntaxError) return undefined;
    throw error;
  }
}

function decodeHave(bytes: Uint8Array, view: DataView): Frame {
  const end = 11 + view.getUint8(10);
  const count = view.getUint16(end, true);
  const places = new Map<number, number>();
  for (let index = 0; index < count; index += 1) {
    const { run, after } = originAt(view, end + 2 + index * PLACE_BYTES);
    places.set(run, after);
  }
  const gateway = decoder.decode(bytes.subarray(11, end));
  const flags = view.getUint8(1);
  const [isAsking, isJoined, hasHoles] = [(flags & 1) !== 0, (flags & 2) !== 0, (flags & 4) !== 0];
  const version = bytes[end + 2 + count * PLACE_BYTES] ?? 1;
  return {
    kind: "have",
    gateway,
    run: view.getFloat64(2, true),
    version,
    isAsking,
    isJoined,
    hasHoles,
    ...((flags & 8) === 0 ? {} : { differs: true }),
    places,
  };
}

function decodeJsonFrame(number: number, [json, points]: readonly Uint8Array[]): Frame | undefined {
  const [kind] = Object.entries(KINDS).find(([, one]) => one === number) ?? [];
  const frame = readJsonFrame(kind as JsonKind, json) as Frame;
  return frame.kind === "points" ? points && { ...frame, points } : frame;
}

function decodeState([json, ...chunks]: readonly Uint8Array[]): Frame | undefined {
  const page = readJsonFrame("state", json) as FrameOf<"state">;
  if (page.slices.length !== chunks.length) return undefined;
  const slices = page.slices.map((slice, at) => ({ ...slice, chunk: chunks[at] as Uint8Array }));
  return { ...page, kind: "state", slices };
}

function originAt(view: DataView, at: number): { readonly run: Origin["run"]; readonly after: number } {
  return { run: view.getFloat64(at, true), after: view.getFloat64(at + 8, true) };
}

function listAt(bytes: Uint8Array, view: DataView, start: number): Uint8Array[] {
  const records: Uint8Array[] = [];
  for (let at = start; at < bytes.length;) {
    const end = at + 4 + view.getUint32(at, true);
    if (end > bytes.length)
      throw new RangeError("A replicated log record is longer than the frame that carries it.");
    records.push(bytes.subarray(at + 4, end));
    at = end;
  }
  return records;
}
