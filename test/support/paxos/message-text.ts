/** Messages and records of assembly/consensus/paxos, read by its drawings, and in words. */

const KINDS = [
  ...["probe", "probe granted", "prepare", "promise", "accept", "voted", "heartbeat", "heartbeat answer"],
  ...["refusal", "learn", "chosen", "snapshot", "read", "read answer", "campaign"],
];
const FIRST_KIND = 32;
const DECIDED = Number.MAX_SAFE_INTEGER;

export function recordsOf(bytes: Uint8Array) {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const records = [];
  for (let at = 0; at < bytes.length;) {
    const [slot = 0, ballot = 0, tag = 0] = [0, 8, 16].map((to) => Number(view.getBigUint64(at + to, true)));
    const [length, kind] = [view.getUint32(at + 24, true), view.getUint32(at + 28, true)];
    records.push({ slot, ballot, tag, kind, payload: bytes.subarray(at + 32, at + 32 + length) });
    at += 32 + Math.ceil(length / 8) * 8;
  }
  return records;
}

export function headOf(message: Uint8Array) {
  const view = new DataView(message.buffer, message.byteOffset, message.length);
  const [ballot = 0, slot = 0, other = 0, commit = 0, context = 0] = [16, 24, 32, 40, 48].map((at) =>
    Number(view.getBigUint64(at, true)),
  );
  const kind = KINDS[(message[0] ?? 0) - FIRST_KIND] ?? "";
  return { kind, ballot, slot, other, commit, context, epoch: view.getUint32(56, true) };
}

export function valueText(kind: number, payload: Uint8Array): string {
  if (kind !== 1) return kind === 0 ? "no-op" : "members";
  return Buffer.from(payload.subarray(0, 8)).toString();
}

export function messageText(message: Uint8Array): string {
  const { kind, ballot, slot, other, commit, context } = headOf(message);
  const values = (text: (record: ReturnType<typeof recordsOf>[0]) => string) =>
    `[${recordsOf(message.subarray(64)).map(text).join(", ")}]`;
  const value = (record: ReturnType<typeof recordsOf>[0]) =>
    `${record.slot} ${valueText(record.kind, record.payload)}`;
  const fast = other === 0 ? "" : ", fast";
  switch (kind) {
    case "prepare":
      return `prepare ${ballot}, from slot ${slot}`;
    case "promise":
      return `promise ${ballot} ${values((one) => `${value(one)} ${one.ballot === DECIDED ? "decided" : `in ${one.ballot}`}`)}`;
    case "accept":
      return `accept ${ballot}${fast} ${values(value)}`;
    case "voted":
      return `voted ${ballot}${fast} ${values((one) => `${one.slot}`)}`;
    case "heartbeat":
      return `heartbeat ${ballot}${fast}, commit ${commit}`;
    case "refusal":
      return `refusal, promised ${ballot}`;
    case "learn":
      return `learn from slot ${slot}`;
    case "chosen":
      return `chosen ${values(value)}, commit ${commit}`;
    case "snapshot":
      return `snapshot of slot ${slot}, from byte ${context}`;
    case "read answer":
      return `read answer, last ${other}`;
    default:
      return kind;
  }
}
