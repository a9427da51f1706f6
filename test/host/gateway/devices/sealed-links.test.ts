/** The gate between the links and ingest, with a cipher that only marks what it has sealed. */
import { expect, test } from "vitest";
import { SealedLinks } from "../../../../host/gateway/devices/enrolment/sealed-links.ts";
import { decodeMessage, encodeMessage } from "../../../../protocols/message.ts";
import type { Hello, Message } from "../../../../protocols/messages.generated.ts";
import { settle } from "../../../support/manual-clock.ts";
import { FakeClock, fake, range } from "../../../support/small-fakes.ts";

const HELLO: Hello = {
  kind: "hello",
  major: 1,
  minor: 18,
  boot: 1,
  oldestBoot: 1,
  oldestSeq: 1,
  session: 1,
  uptimeUs: 5,
  reason: 0,
  capabilities: 2 ** 29,
  board: "b",
  app: "a",
  version: "1",
  metrics: [],
  commands: [],
};
const HOLD: Message = { kind: "hold", ms: 1 };

function open(
  board: { standing: "accepted" | "waiting" | "revoked"; device?: string } = { standing: "accepted" },
) {
  const clock = new FakeClock();
  const said: string[] = [];
  const cipher = {
    seal: (counter: number) => Uint8Array.of(counter),
    open: (counter: number, bytes: Uint8Array) => (bytes[0] === counter ? encodeMessage(HOLD) : undefined),
  };
  const links = new SealedLinks(
    fake({
      except: ["old"],
      registry: { admit: async (device) => ({ device, ...board }) },
      handshake: () => ({
        first: Uint8Array.of(1),
        read: ([step]) => (step === 2 ? { key: "k", cipher, third: Uint8Array.of(3) } : undefined),
      }),
    }),
    fake({
      clock,
      isProxied: (device) => device === "plug",
      onCut: () => void said.push("cut"),
      onError: (error) => void said.push(String(error)),
      monitor: { report: (code) => void said.push(code) },
      transmit: (_, message) =>
        void said.push(`to board: ${message.kind} ${"bytes" in message ? message.bytes : ""}`.trim()),
      deliver: (_, payload) => {
        const { message } = Object(decodeMessage(payload));
        said.push(`to ingest: ${message.kind} ${message.uptimeUs ?? ""}`.trim());
      },
    }),
  );
  const hear = async (message: Message, device = "pot") => {
    links.receive(device, encodeMessage(message));
    await settle();
    return said.splice(0);
  };
  const answer = (step = 2) => hear({ kind: "handshake", session: 1, bytes: Uint8Array.of(step) });
  const enrol = async (session = 1) => [await hear({ ...HELLO, session }), await answer()][1];
  const sealed = (counter: number, mark = counter) =>
    hear({ kind: "sealed", counter, bytes: Uint8Array.of(mark) });
  return { clock, links, said, hear, answer, enrol, sealed };
}

test("a hello passes after one handshake, with the uptime of that moment", async () => {
  const { hear, answer, clock } = open();
  clock.nowMs = 50;
  expect([await answer(), await hear(HELLO), await hear(HELLO), await answer(9)]).toEqual([
    [],
    ["to board: handshake 1"],
    [],
    [],
  ]);
  clock.nowMs = 52;
  expect([await answer(), await answer()]).toEqual([["to board: handshake 3", "to ingest: hello 2005"], []]);
});

test("on a link, only sealed messages with rising counters pass, in both directions", async () => {
  const { hear, enrol, sealed, links, said } = open();
  links.send("pot", HOLD);
  await enrol();
  expect([await sealed(0), await sealed(0), await sealed(5, 4), await sealed(1), await hear(HOLD)]).toEqual([
    ["to ingest: hold"],
    [],
    ["MESSAGE_FORGED"],
    ["to ingest: hold"],
    ["MESSAGE_FORGED"],
  ]);
  for (const device of ["pot", "pot", "plug", "old", "stranger"]) links.send(device, HOLD);
  links.send("stranger", { kind: "helloRequest", code: 0 });
  expect(said.splice(0).map((one) => one.slice(10))).toEqual([
    "sealed 0",
    "sealed 1",
    "hold",
    "hold",
    "helloRequest",
  ]);
  expect(await hear(HOLD, "old")).toEqual(["to ingest: hold"]);
});

test("a board without a link is asked for a hello every ten seconds, and one without a key is refused", async () => {
  const { hear, clock } = open();
  const counts = [];
  for (clock.nowMs of [1, 10_000, 10_001]) counts.push((await hear(HOLD)).length);
  expect([counts, await hear({ ...HELLO, capabilities: 1 })]).toEqual([
    [1, 0, 1],
    ["ENROLMENT_NEEDED", "to board: welcome"],
  ]);
});

test.each([
  [{ standing: "waiting" }, "ENROLMENT_WAITING", 1],
  [{ standing: "revoked" }, "ENROLMENT_REFUSED", 1],
  [{ standing: "accepted", device: "pan" }, "ENROLMENT_REFUSED", 0],
] as const)("the board %j is refused, and called when its key is accepted", async (board, code, calls) => {
  const { enrol, links, said } = open(board);
  expect(await enrol()).toEqual([code, "to board: welcome"]);
  links.follow(
    fake([
      { device: "pot", key: "other", standing: "accepted" },
      { device: "pot", key: "k", standing: "waiting" },
    ]),
  );
  expect(said).toEqual([]);
  links.follow(fake([{ device: "pot", key: "k", standing: "accepted" }]));
  expect(said).toHaveLength(calls);
});

test("a revoked key loses its link, and the fourth silent link in a row is reported", async () => {
  const { enrol, links, said, sealed } = open();
  const isReported = [];
  for (const session of range(4, 1)) isReported.push((await enrol(session))?.includes("ENROLLED_ELSEWHERE"));
  links.follow(
    fake([
      { device: "pot", key: "other", standing: "revoked" },
      { device: "pot", key: "k", standing: "accepted" },
    ]),
  );
  expect([isReported, await sealed(0), (await enrol(9))?.length]).toEqual([
    [false, false, false, true],
    ["to ingest: hold"],
    2,
  ]);
  links.follow(fake([{ device: "pot", key: "k", standing: "revoked" }]));
  expect([said.splice(0), await sealed(1)]).toEqual([["cut"], ["to board: helloRequest"]]);
});
