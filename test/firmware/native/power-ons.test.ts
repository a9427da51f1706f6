// @module-tag slow
/**
 * A supply that bounces: contacts that end anywhere in the first 50 ms of a boot, between which RAM keeps
 * some of what it held, and flash whatever an erase or a program had come to. The boot counter stands for all
 * that the journal keeps.
 */
import { expect, test } from "vitest";
import { RECENT_SESSIONS_MAX } from "../../../host/gateway/data/ingest/session.ts";
import { seededRandom } from "../../../host/simulation/machine/random.ts";
import { picoTarget } from "../../support/boards/pico-target.ts";
import { StreamRig } from "../../support/boards/stream-rig.ts";
import { byTier, seedOr } from "../../support/tier.ts";

const POWER_ONS = byTier({ short: 40, hunt: 1500 });
const CONTACTS = 3;
/** Shorter contacts end before there is firmware: so long the crystal takes. */
const CONTACT_US = { min: 6000, max: 50_000 } as const;
/** The first boot after a cut may have two sectors to erase. */
const HELLO_MS = 500;
/** What a session's number takes in of the boot's (firmware/system/session.ts); the rest is chance. */
const BOOT_STRIDE = 0x9e37_79b1;

test(`${POWER_ONS} power-ons with a bouncing supply: no boot counted twice, no session repeated`, async () => {
  const random = seededRandom(seedOr(11));
  const share = () => random.u32() / 2 ** 32;
  const board = await picoTarget({ app: "firmware/apps/blink/app.ts" });
  const { pico } = board;
  const rig = new StreamRig(board);
  const sessions: number[] = [];
  const dice = new Set<number>();
  let counted = 0;
  while (pico.boots < POWER_ONS) {
    for (let contacts = random.u32() % CONTACTS; contacts > 0; contacts -= 1) {
      pico.powerOn({ keeps: share() });
      pico.advance(CONTACT_US.min + share() * (CONTACT_US.max - CONTACT_US.min));
      await board.powerCut();
    }
    pico.powerOn({ keeps: share() });
    const which = `power-on ${pico.boots}`;
    expect(await rig.run(HELLO_MS, () => rig.of("hello").length > 0), which).toBe(true);
    const { boot = 0, session = 0 } = rig.hello ?? {};
    expect(boot, which).toBeGreaterThan(counted);
    expect(boot, which).toBeLessThanOrEqual(pico.boots);
    expect(sessions.slice(-RECENT_SESSIONS_MAX), which).not.toContain(session);
    counted = boot;
    sessions.push(session);
    dice.add((session - Math.imul(boot, BOOT_STRIDE)) >>> 0);
    rig.received.length = 0;
    await board.powerCut();
  }
  expect(new Set(sessions).size).toBe(sessions.length);
  expect(dice.size).toBe(sessions.length);
}, 900_000);
