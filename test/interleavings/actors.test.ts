/**
 * Actors share no memory: their steps between threads are frames. Here two ends get theirs in every order,
 * and the wire breaks before each.
 */
import { expect, test } from "vitest";
import { actorSystem, type Context } from "../../host/exports/actors.ts";
import { type Frame, Link } from "../../host/library/actors/link.ts";
import { ManualClock, settle } from "../support/manual-clock.ts";

/** Makes the choices given, then always the first. Returns how many there were at each step. */
async function play(messages: readonly string[], choices: readonly number[]): Promise<readonly number[]> {
  const handled: string[] = [];
  let living = 0;
  function guest(context: Context) {
    living += 1;
    context.onStop(() => living--);
    return {
      take(message: string) {
        handled.push(living === 1 ? message : "beside another incarnation");
        if (message === "fail") throw new Error("asked to");
        if (message === "echo") context.self.tell("rest");
        return message;
      },
      rest() {},
    };
  }
  const end = () => {
    const sent: Frame[] = [];
    return {
      sent,
      link: new Link({ post: (frame) => sent.push(structuredClone(frame)), offered: { guest } }),
    };
  };
  let [here, there] = [end(), end()];
  const system = actorSystem({ clock: new ManualClock(), onFailure: () => undefined });
  const ref = system.spawn(guest, undefined, { on: { start: (request) => here.link.start(request) } });
  const answers: string[] = [];
  let [isCut, isStopped] = [false, false];
  const asked = messages.map(async (one) =>
    answers.push(await ref.ask("take", one).catch((error) => error.code ?? "fail")),
  );
  void Promise.all(asked).then(async () => {
    await system.stop();
    isStopped = true;
  });
  const cut = async () => {
    const [near, far] = [here, there];
    [here, there, isCut] = [end(), end(), true];
    await far.link.break("cut");
    await near.link.break("cut");
  };
  const widths: number[] = [];
  for (await settle(); here.sent.length + there.sent.length > 0; await settle()) {
    const steps = [here, there]
      .filter(({ sent }) => sent.length > 0)
      .map((from) => () => (from === here ? there : here).link.receive(from.sent.shift() as Frame));
    if (!isCut) steps.push(cut);
    steps[choices[widths.length] ?? 0]?.();
    widths.push(steps.length);
  }
  const lost = answers.indexOf("SHARED_PEER_GONE");
  expect({ isStopped, living, answers, handled }, `choices ${choices}`).toEqual({
    isStopped: true,
    living: 0,
    answers: isCut && lost >= 0 ? messages.with(lost, "SHARED_PEER_GONE") : messages,
    handled: messages.filter((one, index) => index !== lost || handled.includes(one)),
  });
  return widths;
}

test.each(["first,fail,last", "echo,last"])(
  "%s: in order, once at most, all answered, and a cut costs one",
  async (messages) => {
    const open: number[][] = [[]];
    for (const choices of open) {
      const widths = await play(messages.split(","), choices);
      for (let step = choices.length; step < widths.length; step += 1)
        for (let choice = 1; choice < (widths[step] as number); choice += 1)
          open.push([...Array.from({ length: step }, (_, at) => choices[at] ?? 0), choice]);
    }
    expect(open.length).toBeGreaterThan(20);
  },
);
