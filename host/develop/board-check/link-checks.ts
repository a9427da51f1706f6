/** Checks of the line between board and machine, in both directions and at its full rate. */
import type { Check, Finding } from "./check.ts";

/** A board holds some twenty of them. */
const LINES = 16;
const ROUNDS = { quick: 3, long: 40 };
const QUESTIONS = { quick: 15, long: 150 };
/** A frame in so many may be damaged: a line of 20 cm damages none. */
const FRAMES_A_FAULT = 500;
const ANSWER_MS = 10_000;
/** Seven arguments of this make a frame of some 350 bytes. */
const FILLER = "0123456789 abcdefghijklmnopqrstuvwxyz 01";

const LINE_CAUSES = [
  "A loose wire between adapter and board: press in GP0 (1), GP1 (2) and above all GND (3).",
  "The wires are too long, or run next to a motor or power supply. Keep them under 20 cm.",
  "The adapter or a USB hub loses bytes: try another socket, without a hub.",
  "The adapter uses 5 V signals: set it to 3.3 V.",
];

export const linkUp: Check = {
  id: "link-up",
  title: "link from the board, at full rate",
  run: async ({ session, isQuick }) => {
    const rounds = isQuick ? ROUNDS.quick : ROUNDS.long;
    const before = session.counts;
    const beganMs = session.clock.monotonicMs();
    let missing = 0;
    for (let round = 0; round < rounds; round += 1) {
      const from = session.lines.length;
      const came = () => session.lines.slice(from).filter((line) => line.startsWith("burst ")).length;
      await session.ask("burst", { lines: LINES });
      await session.until(ANSWER_MS, () => came() >= LINES);
      missing += LINES - came();
    }
    const seconds = (session.clock.monotonicMs() - beganMs) / 1000;
    const { bytes, frames, damaged } = session.counts;
    const hurt = damaged - before.damaged;
    const all = frames - before.frames + hurt;
    const finding: Finding = {
      saw: `${hurt} of ${all} frames damaged, ${missing} lines missing`,
      expected: `no damaged frames, although fewer than 1 in ${FRAMES_A_FAULT} is tolerated`,
      causes: LINE_CAUSES,
    };
    return {
      figures: [
        { name: "rate", value: (bytes - before.bytes) / seconds / 1000, unit: "kB/s" },
        { name: "damaged frames", value: hurt, unit: "" },
      ],
      ...(hurt * FRAMES_A_FAULT > all || missing > 0 ? { finding } : {}),
    };
  },
};

export const linkDown: Check = {
  id: "link-down",
  title: "link to the board, long frames",
  run: async ({ session, isQuick }) => {
    const questions = isQuick ? QUESTIONS.quick : QUESTIONS.long;
    const filler = Object.fromEntries(Array.from({ length: 7 }, (_, index) => [`f${index}`, FILLER]));
    const before = session.counts.repeated;
    const trips: number[] = [];
    for (let count = 0; count < questions; count += 1) {
      const sentMs = session.clock.monotonicMs();
      await session.ask("clock", filler);
      trips.push(session.clock.monotonicMs() - sentMs);
    }
    const repeated = session.counts.repeated - before;
    const finding: Finding = {
      saw: `${repeated} of ${questions} frames had to be sent again`,
      expected: "none",
      causes: LINE_CAUSES,
    };
    return {
      figures: [
        { name: "round trip", value: trips.sort((a, b) => a - b)[questions >> 1] ?? 0, unit: "ms" },
        { name: "sent again", value: repeated, unit: "" },
      ],
      ...(repeated * 50 > questions ? { finding } : {}),
    };
  },
};
