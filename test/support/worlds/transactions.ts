/** Two coordinators on one store and four services on their own disks, running every protocol at once. */
import { SagaService } from "../../../host/library/transactions/choreography.ts";
import { Coordinator } from "../../../host/transactions/coordinator.ts";
import type { Send } from "../../../host/transactions/messages.ts";
import { type Call, Refusal } from "../../../host/transactions/participant.ts";
import type { Transaction } from "../../../host/transactions/transaction.ts";
import { type Life, Process, SmallWorld } from "./small-world.ts";

const SERVICES = ["a", "b", "c", "d"];
const KINDS = ["saga", "tcc", "twoPhase", "threePhase", "choreography"] as const;
type Handler = "prepare" | "commit" | "abort";

interface Effect {
  began: Set<Handler>;
  /** In which life each returned. */
  done: Map<Handler, Life>;
  running?: Life | undefined;
}

export async function run(seed: number) {
  const world = new SmallWorld(seed, 700);
  const isForgetful = seed % 3 !== 0;
  const times = { callMs: 600, keepMs: isForgetful ? 4000 : 3_600_000, parkMs: 5000 };
  const begun = new Map<string, { kind: (typeof KINDS)[number]; effects: Effect[]; told?: string }>();
  const services = new Map<string, { service: SagaService; life: Life }>();
  const coordinators: { coordinator: Coordinator; life: Life }[] = [];

  const sender =
    (from: string, life: Life): Send =>
    (to, request) =>
      new Promise((resolve, reject) => {
        const back = (end: () => void) => world.carry(to, from, () => life.clock.run(end));
        const arrive = () => {
          const there = services.get(to);
          there?.life.clock.run(() =>
            there.service.handle(JSON.parse(JSON.stringify(request))).then(
              (reply) => back(() => resolve(reply)),
              (error) => back(() => reject(error)),
            ),
          );
        };
        for (let copies = world.fails(0.2) ? 2 : 1; copies > 0; copies -= 1)
          life.clock.run(() => world.carry(from, to, arrive));
      });

  const handler =
    (name: Handler, life: Life) =>
    async ({ key, previous }: Call<unknown>) => {
      await life.sleep(0);
      const [id = "", at] = [key.split("/")[0], Number(key.split("/")[1])];
      const { kind, effects } = begun.get(id) as NonNullable<ReturnType<typeof begun.get>>;
      const [effect, isSaga] = [effects[at] as Effect, kind === "saga" || kind === "choreography"];
      const check = (holds: unknown, what: string) => world.check(holds, `${kind} ${key}: ${name} ${what}`);
      check(effect.running !== life, "beside another call");
      check(effect.done.get(name) !== life, "twice");
      if (name === "prepare") {
        check(!effect.began.has("abort") && !effect.began.has("commit"), "after the end");
        check(!isSaga || at === 0 || previous === `${id}/${at - 1}`, "without the step before");
      } else
        check(
          !effects.some(({ began }) => began.has(name === "commit" ? "abort" : "commit")),
          "where another did the opposite",
        );
      if (name === "commit")
        check(
          effects.every(({ done }) => done.has("prepare")),
          "before all were prepared",
        );
      if (name === "abort") check(effect.began.has("prepare") || hasLived.has(life), "of what never began");
      if (name === "abort" && isSaga)
        check(effects.slice(at + 1).every(isSettled), "before the later steps were undone");
      effect.began.add(name);
      effect.running = life;
      await life.sleep(world.fails(0.1) ? 1500 : 20);
      effect.running = undefined;
      if (world.fails(0.1)) throw new Error("busy");
      if (name === "prepare" && world.fails(0.08)) throw new Refusal("no");
      effect.done.set(name, life);
      return key;
    };
  const isSettled = ({ began, done }: Effect) => began.size === 0 || done.has("commit") || done.has("abort");
  /** Lives after a crash, which may have come between writing "preparing" and the call. */
  const hasLived = new Set<Life>();

  for (const name of SERVICES)
    new Process(world, name, async (life) => {
      if (services.has(name)) hasLived.add(life);
      const handlers = {
        prepare: handler("prepare", life),
        commit: handler("commit", life),
        abort: handler("abort", life),
      };
      const options = {
        ...times,
        ...handlers,
        name,
        doubtMs: seed % 2 ? 500 : 3000,
        store: await life.folder(),
        send: sender(name, life),
      };
      services.set(name, { life, service: new SagaService(life, options) });
    });
  const shared = world.sharedStore();
  const leaders = ["x", "y"].map(
    (name, at) =>
      new Process(world, name, async (life) => {
        const coordinator = new Coordinator(life, {
          ...times,
          store: shared(life),
          send: sender(name, life),
        });
        coordinators[at] = { life, coordinator };
        await coordinator.recover().catch(() => undefined);
      }),
  );

  const begin = (kind: (typeof KINDS)[number]) => {
    const [id, first] = [`t${begun.size}`, world.random.below(4)];
    const branches = [...SERVICES, ...SERVICES]
      .slice(first, first + 2 + world.random.below(3))
      .map((participant) => ({ participant }));
    const known: NonNullable<ReturnType<typeof begun.get>> = {
      kind,
      effects: branches.map(() => ({ began: new Set(), done: new Map() })),
    };
    begun.set(id, known);
    const [options, { coordinator, life }, origin] = [
      { id, timeoutMs: 4000 },
      world.pick(coordinators),
      services.get(SERVICES[first] ?? ""),
    ];
    const told = (asked: Promise<Transaction>) =>
      asked.then(
        ({ state }) => Object.assign(known, { told: state }),
        () => undefined,
      );
    if (kind === "choreography")
      origin?.life.clock.run(() => origin.service.start(branches, options).catch(() => undefined));
    // Its caller swallows the errors of its tries.
    else if (kind === "tcc")
      life.clock.run(() =>
        told(
          coordinator.tcc(
            (attempt) => Promise.allSettled(branches.map(({ participant }) => attempt(participant))),
            options,
          ),
        ),
      );
    else life.clock.run(() => told(coordinator[kind](branches, options)));
    return known;
  };

  for (let at = 0; at < 40; at += 1) world.clock.alarm(500 + at * 500, () => begin(world.pick(KINDS)));
  await world.pass(20_000);
  for (const leader of leaders) leader.crash(50_000);
  await world.pass(5000);
  world.heal();
  await world.pass(44_000);
  // Peers that were told and have forgotten cannot help the others.
  for (const [id, { kind, effects }] of begun)
    if (kind === "threePhase" && !isForgetful)
      world.check(effects.every(isSettled), `${id} waits for its coordinator`);
    else if (kind === "twoPhase" && !isForgetful)
      world.check(effects.every(isSettled) || !effects.some(isSettled), `${id} waits, though a peer knows`);
  await world.pass(10_000);
  const all = [
    ...coordinators.slice(0, 1).map((one) => one.coordinator),
    ...[...services.values()].map((one) => one.service),
  ];
  for (const one of all)
    void one
      .unfinished()
      .then((open) =>
        Promise.allSettled(open.filter(({ parked }) => parked).map(({ id }) => one.resume(id))),
      );
  await world.pass(10_000);
  for (const { clock } of world.processes) clock.jumpWall(world.clock.wallMs() - clock.wallMs());
  const last = KINDS.map(begin);
  await world.pass(5000);
  for (const one of all)
    void one.unfinished().then((open) => world.check(open.length === 0, `${open[0]?.id} does not end`));
  await world.pass(2000);
  const isCommitted = (effects: Effect[]) => effects.every(({ done }) => done.has("commit"));
  for (const { kind, effects } of last) world.check(isCommitted(effects), `${kind} fails without a fault`);
  for (const [id, { kind, effects, told }] of begun) {
    world.check(effects.every(isSettled), `${kind} ${id} is left half`);
    world.check(
      told === undefined || (told === "committed") === isCommitted(effects),
      `${kind} ${id} was told to be ${told}`,
    );
  }
  return {
    violation: world.violation,
    done: [...begun.values()].filter(({ effects }) => isCommitted(effects)).length,
  };
}
