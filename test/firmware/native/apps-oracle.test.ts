// @module-tag hunt
/**
 * The example apps with their parts say the same on the virtual board and the emulated Pico, byte for byte
 * above the session, through faults of wires and buses, resets, and a power cut at any write to flash. The
 * gateway tells no time, so that messages have no stamps.
 */
import { describe, expect, test } from "vitest";
import { MS, SECOND, US } from "../../../boards/parts/timeline.ts";
import type { FlashCut } from "../../../boards/simulators/pico/flash.ts";
import { encodeMessage } from "../../../protocols/message.ts";
import { ERRORS } from "../../../protocols/table.ts";
import { type Life, STORIES } from "../../support/boards/app-stories.ts";
import { picoTarget } from "../../support/boards/pico-target.ts";
import { type Sequenced, StreamRig } from "../../support/boards/stream-rig.ts";
import { virtualTarget } from "../../support/boards/virtual-target.ts";
import { byTier, drawVariants, IS_HUNT } from "../../support/tier.ts";

const CUTS = ["cut-before", "cut-during", "cut-after"] as const;
/** A new Pico erases a sector and writes its header first. */
const FORMAT_WRITES = 2;
type App = keyof typeof STORIES;
type Chip = Pick<Awaited<ReturnType<typeof picoTarget>>["pico"], "isPowered" | "uptimeUs" | "circuit">;

/** Returns what ends all that still holds. */
async function live(rig: StreamRig, chip: Chip, { happenings, seconds }: Life): Promise<() => void> {
  const ends = new Set<() => void>();
  await rig.run(500, () => !chip.isPowered);
  // In the middle of a millisecond, so that an interrupt's microseconds do not decide which one it is.
  const at = (second: number, call: () => void) =>
    ends.add(chip.circuit.time.after(second * SECOND + MS / 2 - chip.uptimeUs * US, call));
  const due: (() => void)[] = [];
  for (const happening of happenings) {
    let end = () => {};
    const endOnce = () => ends.delete(end) && end();
    if (happening.length === 2) at(happening[0], () => due.push(() => rig.send(happening[1])));
    else {
      at(happening[0], () => {
        end = happening[2]();
        ends.add(end);
      });
      at(happening[1], endOnce);
    }
  }
  await rig.run(seconds * 1000, () => {
    due.pop()?.();
    return !chip.isPowered || chip.uptimeUs >= seconds * 1e6 - 10_000;
  });
  return () => {
    for (const end of ends) end();
  };
}

/** These stories play the versions that use the SDK alone, whose transcripts must not change. */
const FOLDER = "test/fixtures/apps/sdk-examples";

async function play(name: App, on: "virtual" | "pico", cut?: { write: number; when: FlashCut }) {
  const { circuit, lives, look } = STORIES[name]();
  const options = { app: `${FOLDER}/${name}/app.ts`, circuit };
  let writes = 0;
  const onWrite = () => (writes++ === cut?.write ? cut.when : undefined);
  const target = await (on === "pico"
    ? picoTarget({ ...options, onFlashOperation: onWrite })
    : virtualTarget({ ...options, onFlashWrite: onWrite as () => undefined }));
  const chip = "pico" in target ? target.pico : target.virtual;
  const rig = new StreamRig(target);
  // A power cut ends a transmission on the Pico, but the virtual board's wire would still deliver it.
  const receive = target.onBytes;
  target.onBytes = (bytes) => chip.isPowered && receive(bytes);
  const looks = [];
  // One life more after a cut, to see what the last has left.
  for (const life of cut === undefined ? lives : [...lives, ...lives.slice(-1)]) {
    await (chip.isPowered ? target.reset() : target.powerOn());
    const end = await live(rig, chip, life);
    looks.push(look());
    end();
    await rig.run(200);
    if (life.end === "power cut") await target.powerCut();
  }
  const messages = rig.accepted.map(withCoarseStateTime);
  const bytes = messages.map((message) => Buffer.from(encodeMessage(message)).toString("hex"));
  const answers = rig.of("commandResult");
  return {
    writes,
    said: { messages, bytes, answers, looks },
    metrics: rig.hello?.metrics ?? [],
  };
}

/** The time of a state's change includes the system's own work, for which only the Pico needs milliseconds. */
function withCoarseStateTime(message: Sequenced): Sequenced {
  if (message.kind !== "telemetry" || message.state === undefined) return message;
  return { ...message, uptimeUs: Math.round(message.uptimeUs / 100_000) * 100_000 };
}

function lineOf(message: Sequenced, metrics: readonly { name: string }[]): string {
  const head = `boot ${message.boot}, ${message.uptimeUs / 1e6} s:`;
  if (message.kind === "telemetry" && message.state !== undefined)
    return `${head} ${message.state} becomes ${message.stateValue}`;
  if (message.kind === "telemetry")
    return `${head} ${message.readings.map(({ metric, value }) => `${metrics[metric]?.name} ${Number(value.toFixed(3))}`).join(", ")}`;
  if (message.kind !== "error") return `${head} ${message.kind === "event" ? message.name : message.kind}`;
  return `${head} ${message.component} ${Object.entries(ERRORS).find(([, { number }]) => number === message.code)?.[0]}`;
}

describe.each(byTier<readonly App[]>({ short: ["energy-meter"], hunt: Object.keys(STORIES) as App[] }))(
  "%s",
  (name) => {
    test("says the same through faults, a reset and power cuts", async () => {
      const virtual = await play(name, "virtual");
      const { messages, answers, looks } = virtual.said;
      const transcript = [
        ...messages.map((message) => lineOf(message, virtual.metrics)),
        ...answers.map(({ id, code, result }) => `command ${id}: code ${code} ${result ?? ""}`.trimEnd()),
        ...looks.map((look, at) => `parts at the end of boot ${at + 1}:\n${look}`),
      ];
      await expect(`${transcript.join("\n")}\n`).toMatchFileSnapshot(`transcripts/${name}.txt`);
      const pico = await play(name, "pico");
      expect(pico.said).toEqual(virtual.said);
      expect(pico.writes).toBe(virtual.writes + FORMAT_WRITES);
    });

    async function cutAt(write: number, cuts: readonly FlashCut[]): Promise<void> {
      const own = Math.max(0, write - FORMAT_WRITES);
      const before = (await play(name, "virtual", { write: own, when: "cut-before" })).said;
      const after =
        write < FORMAT_WRITES
          ? before
          : (await play(name, "virtual", { write: own, when: "cut-after" })).said;
      for (const when of cuts) {
        const { said } = await play(name, "pico", { write, when });
        // A torn record counts if all its bytes happen to be there.
        if (when === "cut-during") expect([before, after], `write ${write}`).toContainEqual(said);
        else expect(said, `${when} write ${write}`).toEqual(when === "cut-before" ? before : after);
      }
    }

    if (IS_HUNT)
      test("and with the power cut before, during and after two writes to flash", {
        timeout: 900_000,
      }, async () => {
        const { writes } = await play(name, "pico");
        for (const write of drawVariants([...Array(writes).keys()], 2)) await cutAt(write, CUTS);
      });
    else
      test("and with the power cut while its total is first written", () =>
        cutAt(FORMAT_WRITES + 2, ["cut-during"]));
  },
);
