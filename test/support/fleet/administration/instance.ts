/** A fleet server's instance in simulated time: its real ingest and chores, without HTTP or a broker. */
import { EventEmitter } from "node:events";
import type { MqttClient } from "mqtt";
import { BridgeClient } from "../../../../host/client/bridge-client.ts";
import { type ChoreParts, startChores } from "../../../../host/fleet/background/chores.ts";
import { readTopic } from "../../../../host/fleet/identity/names.ts";
import type { SiteLink } from "../../../../host/fleet/identity/site-link.ts";
import { Ingest } from "../../../../host/fleet/ingest/ingest.ts";
import type { Database } from "../../../../host/fleet/storage/database.ts";
import type { Clock } from "../../../../host/io/seams.ts";
import type { World } from "../../../../host/simulation/tools/site/world.ts";
import { bridgeTopic } from "../../../../protocols/topic.ts";

/** The chores run less often than in a real server, to save queries. */
const SLOWER = 5;

export class Instance {
  readonly ingest: Ingest;
  /** It gets the sites' responses as the event `message`. */
  readonly connection = new EventEmitter().setMaxListeners(0);
  /** The instance stands still after so many more queries and publishes, until resume(). */
  stepsLeft = Number.POSITIVE_INFINITY;
  readonly #stalled: (() => void)[] = [];

  constructor(world: World, shared: Database, publish: (topic: string, body: object) => void) {
    const database: Database = {
      ...shared,
      query: (...statement) => this.#step(() => shared.query(...statement)),
      transaction: (work) => this.#step(() => shared.transaction(work)),
      pool: () => database,
    };
    const send = (topic: string, text: string) =>
      void this.#step(async () => publish(topic, JSON.parse(text)));
    const mqtt: object = Object.assign(this.connection, { publish: send });
    const link: Partial<SiteLink> & Pick<SiteLink, "confirm"> = {
      isUp: true,
      share: () => undefined,
      confirm: (site, confirmation) => send(bridgeTopic(site, "confirm"), JSON.stringify(confirmation)),
      ask: async (id, caller, work) => {
        const site = await readTopic(shared.query, id);
        const client = new BridgeClient(mqtt as MqttClient, { site }, caller, world.clock);
        return work(client).finally(() => client.detach());
      },
    };
    const onError = (error: unknown) => world.clock.fail(error);
    this.ingest = new Ingest({ database, sink: undefined, keptMs: () => 0, confirm: link.confirm, onError });
    const clock: Partial<Clock> = { alarm: (delayMs, ring) => world.clock.alarm(SLOWER * delayMs, ring) };
    const nothing = async () => {};
    const leftOut: object = {
      notifications: { step: nothing },
      expiry: { keepPartitions: nothing, deleteRows: nothing },
    };
    startChores({ ...leftOut, database, link, ingest: this.ingest, clock, onError } as ChoreParts).catch(
      onError,
    );
  }

  resume(): void {
    this.stepsLeft = Number.POSITIVE_INFINITY;
    for (const proceed of this.#stalled.splice(0)) proceed();
  }

  async #step<T>(work: () => Promise<T>): Promise<T> {
    this.stepsLeft -= 1;
    if (this.stepsLeft < 0) await new Promise<void>((proceed) => this.#stalled.push(proceed));
    return work();
  }
}
