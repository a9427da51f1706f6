/**
 * What a record of a hello says beside the message: the watermark, what is missing, when boots began. Its
 * bytes are drawn in record-body.ts.
 */
export const GAP_BYTES = 17;
const HELLO_BYTES = 10;
const ORIGIN_BYTES = 12;

export const GAP_REASONS = ["power-cut", "missing", "adopted", "drop-overlap", "elsewhere"] as const;
export type GapReason = (typeof GAP_REASONS)[number];

/**
 * Messages that this gateway never stored: from `from` of `boot` up to `to` of `toBoot`, all of the boots
 * between included.
 */
export interface Gap {
  readonly boot: number;
  readonly from: number;
  readonly toBoot: number;
  readonly to: number;
  readonly reason: GapReason;
}

export interface BootOrigin {
  readonly boot: number;
  readonly originMs: number;
}

/** What stands before the message. */
interface Told {
  readonly boot: number;
  readonly seq: number;
  readonly replaced: boolean;
  readonly gaps: readonly Gap[];
  readonly origins?: readonly BootOrigin[];
}

export function helloBytes({ gaps, origins }: Pick<Told, "gaps" | "origins">): number {
  const told = origins === undefined ? 0 : 1 + origins.length * ORIGIN_BYTES;
  return HELLO_BYTES + gaps.length * GAP_BYTES + told;
}

export function writeHello(view: DataView, at: number, body: Told): void {
  view.setUint32(at, body.boot, true);
  view.setUint32(at + 4, body.seq, true);
  const { replaced, gaps, origins } = body;
  view.setUint8(at + 8, (replaced ? 1 : 0) | (origins === undefined ? 0 : 2));
  view.setUint8(at + 9, gaps.length);
  gaps.forEach((gap, index) => {
    writeGap(view, at + HELLO_BYTES + index * GAP_BYTES, gap);
  });
  if (origins === undefined) return;
  const start = at + HELLO_BYTES + gaps.length * GAP_BYTES;
  view.setUint8(start, origins.length);
  origins.forEach(({ boot, originMs }, index) => {
    view.setUint32(start + 1 + index * ORIGIN_BYTES, boot, true);
    view.setFloat64(start + 5 + index * ORIGIN_BYTES, originMs, true);
  });
}

export function writeGap(view: DataView, at: number, gap: Gap): void {
  view.setUint32(at, gap.boot, true);
  view.setUint32(at + 4, gap.from, true);
  view.setUint32(at + 8, gap.toBoot, true);
  view.setUint32(at + 12, gap.to, true);
  view.setUint8(at + 16, GAP_REASONS.indexOf(gap.reason));
}

export function readGap(view: DataView, at: number): Gap {
  return {
    boot: view.getUint32(at, true),
    from: view.getUint32(at + 4, true),
    toBoot: view.getUint32(at + 8, true),
    to: view.getUint32(at + 12, true),
    reason: GAP_REASONS[view.getUint8(at + 16)] ?? "missing",
  };
}

/** `bytes`: so many stand before the message. */
export function readHello(view: DataView, at: number): Told & { readonly bytes: number } {
  const [flags, count] = [view.getUint8(at + 8), view.getUint8(at + 9)];
  const gaps = Array.from({ length: count }, (_, index) =>
    readGap(view, at + HELLO_BYTES + index * GAP_BYTES),
  );
  const origins =
    (flags & 2) === 0 ? {} : { origins: readOrigins(view, at + HELLO_BYTES + count * GAP_BYTES) };
  return {
    ...{ boot: view.getUint32(at, true), seq: view.getUint32(at + 4, true), replaced: (flags & 1) !== 0 },
    ...{ gaps, ...origins, bytes: helloBytes({ gaps, ...origins }) },
  };
}

function readOrigins(view: DataView, at: number): BootOrigin[] {
  return Array.from({ length: view.getUint8(at) }, (_, index) => ({
    boot: view.getUint32(at + 1 + index * ORIGIN_BYTES, true),
    originMs: view.getFloat64(at + 5 + index * ORIGIN_BYTES, true),
  }));
}
