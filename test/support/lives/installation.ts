/**
 * A simulated site with an external broker, a board with the real firmware, a third-party logger, and an
 * uplink. Each reading has a value of its own, and the ledger notes its name and time.
 */

import { onTestFinished } from "vitest";
import type { VirtualBoard } from "../../../boards/simulators/virtual/board.ts";
import { DataFlash } from "../../../boards/simulators/virtual/data-flash.ts";
import type { Database } from "../../../host/fleet/storage/database.ts";
import type { RawSink } from "../../../host/fleet/storage/write-readings.ts";
import type { GatewayOptions } from "../../../host/gateway/assembly/options.ts";
import type { Broker } from "../../../host/io/seams.ts";
import { SimulatedBroker } from "../../../host/simulation/machine/broker.ts";
import type { SimulatedNode } from "../../../host/simulation/tools/site/node.ts";
import { SimulatedSite } from "../../../host/simulation/tools/site/site.ts";
import type { Uplink } from "../../../host/simulation/tools/site/uplink.ts";
import { World } from "../../../host/simulation/tools/site/world.ts";
import { TIME_MS_MAX } from "../../../host/store/history/history.ts";
import { SeriesReader } from "../../../host/store/history/read.ts";
import { seriesKey } from "../../../host/store/history/streams.ts";
import { BOARD, type Script, scriptedBoard } from "../boards/flash-world.ts";
import { SITE } from "../gateway/gateway-world.ts";
import { HeadOffice } from "./head-office.ts";
import { Ledger, type StoredReading } from "./ledger.ts";

export const METER = "meter-a";
const FIELDS = [
  { path: "n", metric: "n" },
  { path: "at", time: true },
];
const SETTINGS = {
  site: SITE,
  "store.stateSeconds": 5,
  "store.history.rawDays": 2,
  "plain.rules": [{ family: "meter", topic: "meter/{device}", fields: FIELDS }],
  // The site takes no requests, so every repair has to work without them.
  forward: { url: "mqtt://fleet.invalid", preset: "fleet", batch: { bytes: 4096 } },
};

interface Message {
  readonly id: string;
  readonly type: string;
  readonly device: string;
  readonly readings?: readonly Omit<StoredReading, "device">[];
}

export interface App {
  readonly metric: string;
  readonly keepsOffline: boolean;
}

export class Installation {
  readonly world: World;
  readonly simulated: SimulatedSite;
  readonly broker = new SimulatedBroker();
  readonly ledger = new Ledger();
  readonly uplink: Uplink;
  /** All that has arrived through the uplink. */
  readonly messages: Message[] = [];
  readonly nodes: readonly SimulatedNode[];
  fleet: HeadOffice | undefined;
  board!: VirtualBoard;
  app: App = { metric: "count", keepsOffline: true };
  /** The board receives nothing while this is true. */
  isBoardDeaf = false;
  /** The logs no longer have everything, so the nodes must not lose their states too. */
  needsStates = false;
  /** The share by which the clocks ran fast when they last drifted. */
  drift = 0.07;
  /** These apply to the nodes that start from now on. */
  options: Pick<GatewayOptions, "limits" | "retentionMs"> = {};
  readonly #devices: Broker = this.broker.connect({ clientId: BOARD });
  #cutOff: SimulatedNode | undefined;
  #isMeasuring = true;
  #chipId = 1n;

  constructor(seed: number, nodes: number) {
    this.world = new World({ seed });
    onTestFinished(() => this.world.close());
    this.simulated = new SimulatedSite(this.world, {
      nodes,
      set: SETTINGS,
      externalBroker: this.broker,
      adjust: (options, node) => this.#adjust(options, node),
    });
    this.simulated.onForwarded = (_topic, payload) =>
      this.messages.push(...JSON.parse(new TextDecoder().decode(payload)).messages);
    this.uplink = this.simulated.uplink;
    this.nodes = this.simulated.nodes;
  }

  /** Opens it with a fleet server behind the uplink, whose database it empties first. */
  async openWith(database: Database, sink?: RawSink): Promise<this & { readonly fleet: HeadOffice }> {
    const fleet = new HeadOffice(database, this.simulated, sink);
    await fleet.restore();
    const site = Object.assign(this, { fleet });
    await site.open();
    return site;
  }

  async open(): Promise<this> {
    await this.#devices.subscribe(`tardi/${SITE}/${BOARD}/down`, ({ payload }) => {
      if (!this.isBoardDeaf) this.board?.receive(payload);
    });
    await this.simulated.open();
    await this.serveAt(this.node(0));
    this.install(this.app, "new board");
    await this.pass(3000);
    return this;
  }

  node(index: number): SimulatedNode {
    return this.nodes[index % this.nodes.length] as SimulatedNode;
  }

  pass(ms: number): Promise<void> {
    return this.world.pass(ms);
  }

  /** Starts a node with a clock that is `offMs` ahead. */
  start(node: SimulatedNode, offMs = 0): Promise<void> {
    node.clockOffMs = offMs;
    return node.started();
  }

  /** Cuts a node's power. With `losesState`, it must rebuild its state from the log. */
  kill(node: SimulatedNode, losesState = false): void {
    node.kill({ hasPower: false });
    if (losesState && !this.needsStates) node.storage.loseState();
  }

  /** Makes the node the owner of the devices. The other nodes give up their leases. */
  async serveAt(node: SimulatedNode): Promise<void> {
    for (const other of this.nodes) void other.host?.ownership[other === node ? "resume" : "pause"]();
    await this.#until(`${node.name} owns the devices`, () => {
      this.simulated.wake();
      return [BOARD, METER].every((id) => node.host?.ownership.serves(id));
    });
    await this.pass(1000);
  }

  /** Stops the replication of logs from and to a node. It still reaches the store, so it can own devices. */
  cutOff(node: SimulatedNode | undefined): void {
    this.#cutOff = node;
    this.simulated.wake();
  }

  heal(): void {
    this.cutOff(undefined);
  }

  stepClocks(ms: number): void {
    for (const node of this.nodes) node.stepClock(ms);
  }

  /** Puts an app on the board, which then measures once a second. */
  install(app: App, how: "new board" | "erase" | "keep flash"): void {
    const { clock, random } = this.world;
    const kept = how === "keep flash" && { journal: this.board.journal(), dataFlash: this.board.dataFlash };
    this.board?.powerCut();
    this.app = app;
    if (how === "new board") this.#chipId += 1n;
    const script: Script = {
      setup: (call) => {
        call("metric", app.metric, "1");
        call("every", 1_000_000n);
        if (app.keepsOffline) call("outbox_keep", 1000);
      },
      timer: (call) => {
        if (!this.#isMeasuring) return;
        call("reading", 0, this.ledger.note(BOARD, app.metric, clock.wallMs()));
        call("send_batch");
      },
    };
    const send = (bytes: Uint8Array): boolean => {
      this.#devices.publish(`tardi/${SITE}/${BOARD}/up`, bytes.slice(), { qos: 1 });
      return true;
    };
    this.board = scriptedBoard(script, {
      clock,
      random: () => random.u32(),
      chipId: this.#chipId,
      link: { kind: "message", send },
      dataFlash: new DataFlash({ backlogBytes: 16 * 4096 }),
      ...kept,
    });
    this.board.powerOn();
    this.board.setLink(true);
  }

  /** The logger publishes one reading with its true time, and one without a time. */
  async publish(): Promise<void> {
    for (const agoMs of [200_000, 0]) {
      const at = this.world.nowMs - agoMs;
      const payload = JSON.stringify({ n: this.ledger.note(METER, "n", at), ...(agoMs > 0 && { at }) });
      this.#devices.publish("meter/a", new TextEncoder().encode(payload), { qos: 1 });
    }
    await this.pass(2000);
  }

  /** Waits until all of the board's readings are acknowledged. */
  async drain(): Promise<void> {
    this.board.setLink(true);
    await this.#until("the board has sent everything", () => {
      const { messagesHeld, hasBacklog, sessionOpen } = this.board.figures();
      return sessionOpen && messagesHeld === 0 && !hasBacklog;
    });
  }

  /** Ends the measurements, and waits until the uplink has sent everything. */
  async finish(): Promise<void> {
    this.#isMeasuring = false;
    this.uplink.setUp(true);
    await this.drain();
    await this.pass(11_000);
    await this.#until(
      "the uplink has caught up",
      () => (this.forwarder?.gateway.info().forwarder?.backlogBytes ?? 1e9) < 100,
    );
    await this.pass(2000);
    if (this.fleet !== undefined) await this.compared();
  }

  /** Waits until the site has ended a comparison with the fleet server, and begins no further one. */
  async compared(): Promise<void> {
    const last = () => this.messages.findLast(({ type }) => type === "compare");
    for (let seen: unknown = null; seen !== last(); await this.pass(4000)) {
      await this.#until("the comparison has ended", () => Object(last()).step === "done");
      seen = last();
    }
  }

  get forwarder(): SimulatedNode | undefined {
    return this.nodes.find(({ running }) => running?.gateway.info().forwarder !== undefined);
  }

  /** What a receiver has that drops repeated ids, and takes no corrections. */
  get forwardedReadings(): StoredReading[] {
    const firsts = new Map(this.messages.toReversed().map((message) => [message.id, message]));
    return [...firsts.values()].flatMap(({ device, readings = [] }) =>
      readings.map((one) => ({ ...one, device })),
    );
  }

  historyAt({ host }: SimulatedNode): StoredReading[] {
    if (host === undefined) return [];
    const { history, state, projection } = host;
    return [...projection.rows.values()].flatMap(({ id: device, values }) =>
      Object.keys(values).flatMap((metric) =>
        history
          .raw(state, { device, metric, fromMs: 0, toMs: 8e15 })
          .points.map((point) => ({ ...point, device, metric })),
      ),
    );
  }

  /** Returns how many readings the hourly roll-ups of a node count. */
  rolledUpAt({ host }: SimulatedNode): number {
    if (host === undefined) return 0;
    let total = 0;
    for (const { id, values } of host.projection.rows.values())
      for (const metric of Object.keys(values)) {
        const series = new SeriesReader(host.state, seriesKey(id, metric));
        for (const { count } of series.units("hour", { fromMs: 0, toMs: TIME_MS_MAX })) total += count;
      }
    return total;
  }

  /** Returns the codes and the messages of the open alerts. */
  alerts(): string {
    const all = this.nodes.flatMap(({ running }) => running?.gateway.alerts() ?? []);
    return all.flatMap(({ code, message, clearedMs }) => (clearedMs ? [] : `${code}: ${message}`)).join("\n");
  }

  #adjust(options: GatewayOptions, node: SimulatedNode): GatewayOptions {
    const { limits, retentionMs } = this.options;
    const { copies } = options;
    node.storage.disk.syncMs = 1;
    if (copies !== undefined) {
      const { send, onMessage } = copies.transport;
      copies.transport.send = (to, message) => node === this.#cutOff || send(to, message);
      copies.transport.onMessage = (listener) =>
        onMessage((...got) => node === this.#cutOff || listener(...got));
    }
    return {
      ...options,
      log: { segmentBytes: 64 * 1024 },
      limits: { ...options.limits, ...limits },
      retentionMs: { ...options.retentionMs, ...retentionMs },
    };
  }

  async #until(what: string, isSo: () => boolean): Promise<void> {
    for (let turn = 0; turn < 1000; turn += 1) {
      await this.pass(130);
      if (isSo()) return;
    }
    throw new Error(`It never happened that ${what}.`);
  }
}
