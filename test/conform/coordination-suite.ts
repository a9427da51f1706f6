/**
 * One suite for every Coordination, in virtual time. Each test tells what happened, line by line, and
 * compares that with what must happen. A test has a site of its own in one store.
 */
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { Change, Coordination, Lease, Lock } from "../../host/cluster/coordination/coordination.ts";
import { codeOfRejection } from "../support/core/policy-rig.ts";

/** One gateway's process and its way to the store. */
export interface CoordinationGateway {
  readonly coordination: Coordination;
  /** The process is not scheduled; resume() lets it go on. */
  pause(): void;
  resume(): void;
  /** Nothing comes through, and nobody is told. */
  cut(): void;
  heal(): void;
}

export interface CoordinationSubject {
  gateway(site: string): CoordinationGateway;
  nowMs(): number;
  /** Lets time pass. */
  pass(ms: number): Promise<void>;
  until(condition: () => boolean): Promise<void>;
  /** The store's leader dies, and comes back as another's follower. */
  loseLeader(): Promise<void>;
  /** The store forgets the changes until now, and keeps what they made. */
  forget(): Promise<void>;
  close(): Promise<void>;
}

const bytes = (value: string) => new TextEncoder().encode(value);
const text = (value: Uint8Array | undefined) =>
  value === undefined ? "none" : new TextDecoder().decode(value);
const show = (change: Change) =>
  change.type === "missed"
    ? "missed"
    : `${change.type} ${change.key}${change.type === "put" ? `=${text(change.value)}` : ""}`;
const TTL = { ttlMs: 3_000 };

/** What a lock guards: it never takes a token below one that it has seen. */
class Press {
  #highest = 0;
  print(token: number): string {
    if (token < this.#highest) return "refused";
    this.#highest = token;
    return "printed";
  }
}

export function coordinationSuite(name: string, open: () => Promise<CoordinationSubject>): void {
  describe(`Coordination: ${name}`, () => {
    let subject: CoordinationSubject;
    let sites = 0;
    beforeAll(async () => {
      subject = await open();
    });
    afterAll(() => subject.close());

    /** Runs the story while time passes. */
    const during = async <T>(telling: Promise<T>): Promise<T> => {
      let isTold = false;
      const told = (): void => {
        isTold = true;
      };
      telling.then(told, told);
      await subject.until(() => isTold);
      return telling;
    };
    const join = (...ids: string[]): CoordinationGateway[] => {
      sites += 1;
      return ids.map(() => subject.gateway(`site ${sites}`));
    };
    const end = (...gateways: CoordinationGateway[]) =>
      during(Promise.all(gateways.map(({ coordination }) => coordination.close())));

    test("values: what one puts the others see, and comparing decides who is first", async () => {
      const [a, b] = join("a", "b") as [CoordinationGateway, CoordinationGateway];
      const [one, two] = [a.coordination, b.coordination];
      await during(
        (async () => {
          const first = await one.put("door", bytes("open"));
          const second = await one.put("door/left", bytes("ajar"));
          expect(second).toBeGreaterThan(first);
          expect(await two.get("door")).toEqual({ key: "door", value: bytes("open"), revision: first });
          expect(await two.get("window")).toBeUndefined();
          expect(await two.compareAndSet("door", bytes("shut"), bytes("2"))).toBe(false);
          expect(await two.compareAndSet("door", bytes("open"), bytes("shut"))).toBe(true);
          expect(await two.compareAndSet("door", undefined, bytes("3"))).toBe(false);
          expect(await two.compareAndSet("window", undefined, bytes("4"))).toBe(true);
          expect((await one.list("door")).map(({ key, value }) => `${key}=${text(value)}`)).toEqual([
            ...["door=shut", "door/left=ajar"],
          ]);
          expect([await one.delete("window"), await one.delete("window")]).toEqual([true, false]);
          expect((await one.list("")).length).toBe(2);
        })(),
      );
      await end(a, b);
    });

    test("a watch tells of each change once and in order, across a connection that was lost", async () => {
      const [a, b] = join("a", "b") as [CoordinationGateway, CoordinationGateway];
      const told: string[] = [];
      const stop = a.coordination.watch("lamp/", (change) => told.push(show(change)));
      await subject.until(() => told.length === 1);
      const put = (key: string, value: string) => during(b.coordination.put(key, bytes(value)));
      await put("lamp/1", "on");
      await put("lamb/1", "asleep");
      await subject.until(() => told.length === 2);
      a.cut();
      await put("lamp/1", "off");
      await during(b.coordination.delete("lamp/1"));
      // Longer than a client waits on a silent connection.
      await subject.pass(8_000);
      expect(told).toEqual(["missed", "put lamp/1=on"]);
      a.heal();
      await put("lamp/2", "on");
      await subject.until(() => told.length >= 5);
      stop();
      await put("lamp/2", "off");
      await subject.pass(1_000);
      expect(told).toEqual([
        ...["missed", "put lamp/1=on", "put lamp/1=off", "delete lamp/1", "put lamp/2=on"],
      ]);
      await end(a, b);
    });

    test("a watch says when changes were forgotten, and what is read then is whole", async () => {
      const [a, b] = join("a", "b") as [CoordinationGateway, CoordinationGateway];
      const told: string[] = [];
      const state = new Map<string, number>();
      a.coordination.watch("", (change) => {
        told.push(show(change));
        if (change.type !== "missed") {
          if (change.revision > (state.get(change.key) ?? 0)) state.set(change.key, change.revision);
          return;
        }
        void a.coordination.list("").then((entries) => {
          for (const { key, revision } of entries) state.set(key, Math.max(revision, state.get(key) ?? 0));
        });
      });
      await subject.until(() => told.length === 1);
      await during(b.coordination.put("x", bytes("1")));
      await subject.until(() => told.length === 2);
      a.cut();
      await during(b.coordination.put("y", bytes("2")));
      await subject.forget();
      await subject.pass(8_000);
      a.heal();
      await subject.until(() => told.length === 3);
      await during(b.coordination.put("z", bytes("3")));
      await subject.until(() => state.size === 3);
      expect(told).toEqual(["missed", "put x=1", "missed", "put z=3"]);
      await end(a, b);
    });

    test("a lease is kept for as long as its holder lives, and its keys go with it", async () => {
      const [a, b] = join("a", "b") as [CoordinationGateway, CoordinationGateway];
      const keys = async () => (await during(b.coordination.list(""))).map(({ key }) => key);
      const [short, long] = await during(Promise.all([a.coordination.lease(TTL), a.coordination.lease(TTL)]));
      await during(a.coordination.put("here", bytes("a"), { lease: short as Lease }));
      await during(a.coordination.put("there", bytes("a"), { lease: long as Lease }));
      await subject.pass(12_000);
      expect([await keys(), short?.isHeld]).toEqual([["here", "there"], true]);
      await during((short as Lease).close());
      expect([await keys(), short?.isHeld, long?.isHeld]).toEqual([["there"], false, true]);
      let lostMs = 0;
      long?.onLost(() => {
        lostMs = subject.nowMs();
      });
      const cutMs = subject.nowMs();
      a.cut();
      await subject.until(() => lostMs > 0);
      expect(lostMs - cutMs).toBeLessThan(TTL.ttlMs);
      // Others see it until the store ends it, and no longer.
      expect([await keys(), long?.isHeld]).toEqual([["there"], false]);
      await subject.pass(TTL.ttlMs);
      expect(await keys()).toEqual([]);
      a.heal();
      await end(a, b);
    });

    test("of two campaigners one leads, and the other when that one gives up", async () => {
      const [a, b, c] = join("a", "b", "c") as [
        CoordinationGateway,
        CoordinationGateway,
        CoordinationGateway,
      ];
      const leader = async () => text((await during(c.coordination.leader("bridge")))?.value);
      const told = [await leader()];
      const first = await during(a.coordination.elect("bridge", bytes("attic"), TTL));
      let second: Lock | undefined;
      const campaign = b.coordination.elect("bridge", bytes("barn"), TTL).then((lock) => {
        second = lock;
      });
      await subject.pass(7_000);
      told.push(await leader(), String(second));
      await during(first.close());
      await during(campaign);
      told.push(await leader());
      expect(told).toEqual(["none", "attic", "undefined", "barn"]);
      expect(second?.token).toBeGreaterThan(first.token);
      expect((await during(c.coordination.leader("bridge")))?.token).toBe(second?.token);
      expect([first.isHeld, second?.isHeld]).toEqual([false, true]);
      // Another name, and a lock of the same one, are free.
      await during(a.coordination.elect("bridge/2", bytes("attic"), TTL));
      await during(a.coordination.lock("bridge", TTL));
      await end(a, b, c);
      expect(second?.isHeld).toBe(false);
    });

    test("a holder that stood still beyond its lease knows it, and its token is refused", async () => {
      const [a, b] = join("a", "b") as [CoordinationGateway, CoordinationGateway];
      const press = new Press();
      const told: string[] = [];
      const first = await during(a.coordination.lock("press", TTL));
      first.onLost(() => told.push("a is told"));
      told.push(`a ${press.print(first.token)}`);
      a.pause();
      const second = await during(b.coordination.lock("press", TTL));
      told.push(`b ${press.print(second.token)}`, `a holds: ${first.isHeld}`);
      // Where it was between asking and acting, only the token helps.
      told.push(`a ${press.print(first.token)}`);
      a.resume();
      await subject.pass(100);
      told.push(`b holds: ${second.isHeld}`);
      expect(told).toEqual([
        ...["a printed", "b printed", "a holds: false", "a refused", "a is told", "b holds: true"],
      ]);
      await end(a, b);
    });

    test("a holder that is cut off has let go before another holds", async () => {
      const [a, b] = join("a", "b") as [CoordinationGateway, CoordinationGateway];
      const told: string[] = [];
      const first = await during(a.coordination.lock("press", TTL));
      first.onLost(() => told.push(`a lost it: ${first.isHeld}`));
      const waiting = b.coordination.lock("press", TTL).then((lock) => {
        told.push(`b holds it: ${lock.isHeld}`);
      });
      await subject.pass(5_000);
      a.cut();
      await during(waiting);
      a.heal();
      expect(told).toEqual(["a lost it: false", "b holds it: true"]);
      // It is lost for good, and may be had again.
      const again = a.coordination.lock("press", TTL);
      await during(b.coordination.close());
      expect((await during(again)).token).toBeGreaterThan(first.token);
      expect(first.isHeld).toBe(false);
      await end(a);
    });

    test("when the store loses its leader, who holds goes on and who waits keeps the place", async () => {
      const [a, b, c] = join("a", "b", "c") as [
        CoordinationGateway,
        CoordinationGateway,
        CoordinationGateway,
      ];
      const told: string[] = [];
      const take = async (id: string, { coordination }: CoordinationGateway): Promise<Lock> => {
        const lock = await coordination.lock("press", { ttlMs: 10_000 });
        told.push(id);
        lock.onLost(() => told.push(`${id} lost it`));
        return lock;
      };
      const first = await during(take("a", a));
      const second = take("b", b);
      await subject.pass(500);
      const third = take("c", c);
      await subject.pass(500);
      await subject.loseLeader();
      await subject.pass(12_000);
      expect([told, first.isHeld]).toEqual([["a"], true]);
      await during(first.close());
      await during((await during(second)).close());
      const last = await during(third);
      expect([told, last.isHeld]).toEqual([["a", "b", "c"], true]);
      await end(a, b, c);
    });

    test("a hundred wait in turn: one at a time, with rising tokens", async () => {
      const gateways = join(..."abcde");
      let holders = 0;
      const tokens: number[] = [];
      const most: number[] = [];
      const work = async ({ coordination }: CoordinationGateway): Promise<void> => {
        const lock = await coordination.lock("press", { ttlMs: 60_000 });
        holders += 1;
        most.push(holders);
        tokens.push(lock.token);
        // Something that takes its time.
        await coordination.get("paper");
        holders -= 1;
        await lock.close();
      };
      const all = Array.from({ length: 100 }, (_, at) => work(gateways[at % 5] as CoordinationGateway));
      await during(Promise.all(all));
      expect([tokens.length, new Set(tokens).size, Math.max(...most)]).toEqual([100, 100, 1]);
      expect(tokens).toEqual([...tokens].sort((x, y) => x - y));
      await end(...gateways);
    });

    test("who gives up waiting holds up nobody, and close() ends what waits", async () => {
      const [a, b, c] = join("a", "b", "c") as [
        CoordinationGateway,
        CoordinationGateway,
        CoordinationGateway,
      ];
      const first = await during(a.coordination.lock("press", TTL));
      const patience = new AbortController();
      const tired = codeOfRejection(b.coordination.lock("press", { ...TTL, signal: patience.signal }));
      await subject.pass(200);
      const third = c.coordination.lock("press", TTL);
      await subject.pass(200);
      const closed = codeOfRejection(b.coordination.lock("press", TTL));
      await subject.pass(200);
      patience.abort("no more patience");
      expect(await during(tired)).toBe("no more patience");
      await end(b);
      expect(await during(closed)).toBe("LINK_DOWN");
      expect(await during(codeOfRejection(b.coordination.lock("press", TTL)))).toBe("LINK_DOWN");
      await during(first.close());
      expect((await during(third)).isHeld).toBe(true);
      await end(a, c);
    });
  });
}
