/**
 * An installation in simulated time: real gateways with clocks of their own, a board with the real firmware,
 * a third-party logger, and an uplink. Each reading has a value of its own, and the ledger notes its name and
 * time.
 */

import type { VirtualBoard } from "../../../boards/simulators/virtual/board.ts";
import { DataFlash } from "../../../boards/simulators/virtual/data-flash.ts";
import type { Database } from "../../../host/fleet/database.ts";
import type { RawSink } from "../../../host/fleet/write-readings.ts";
import type { GatewayHost } from "../../../host/gateway/features/feature.ts";
import { nativeFormat } from "../../../host/gateway/features/forwarding/format.ts";
import { UplinkLive } from "../../../host/gateway/features/forwarding/live/live-side.ts";
import { type Gateway, type GatewayOptions, openGatewayWith } from "../../../host/gateway/gateway.ts";
import { PlainSource } from "../../../host/gateway/links/plain/plain-source.ts";
import { ruleDecoder } from "../../../host/gateway/links/plain/rule.ts";
import { payloadDigest } from "../../../host/io/mqtt/payload-digest.ts";
import type { Broker } from "../../../host/io/seams.ts";
import { TIME_MS_MAX } from "../../../host/store/history/history.ts";
import { SeriesReader } from "../../../host/store/history/read.ts";
import { seriesKey } from "../../../host/store/history/streams.ts";
import { SimulatedDisk } from "../../../host/world/disk.ts";
import { PeerNetwork } from "../../../host/world/peer-network.ts";
import { Office } from "../../../host/world/site/office.ts";
import { ShareTable } from "../../../host/world/site/share-table.ts";
import { SkewedClock } from "../../../host/world/skewed-clock.ts";
import { SimulatedState } from "../../../host/world/state.ts";
import { BOARD, type Script, scriptedBoard } from "../boards/flash-world.ts";
import { GatewayWorld, SITE } from "../gateway/gateway-world.ts";
import { quietLogger } from "../quiet.ts";
import { HeadOffice } from "./head-office.ts";
import { Ledger, type StoredReading } from "./ledger.ts";
import { CONFIRM_TOPIC, Uplink } from "./uplink.ts";

export const METER = "meter-a";
const FIELDS = [
  { path: "n", metric: "n" },
  { path: "at", time: true as const },
];
const UPLINK = { target: "the fleet server", batch: { bytes: 4096, waitMs: 1000 } };
/** The site takes no requests, so every repair has to work without them. */
const LIVE = {
  ...UPLINK,
  format: nativeFormat(SITE),
  kinds: undefined,
  role: undefined,
  audit: undefined,
  confirm: { topic: CONFIRM_TOPIC, digestOf: payloadDigest },
};
/** The fleet server answers after at most this long. */
const SERVE_MS = 250;

export interface Node {
  readonly name: string;
  readonly number: number;
  disk: SimulatedDisk;
  state: SimulatedState;
  running?: { readonly clock: SkewedClock; readonly broker: Broker; gateway?: Gateway; host?: GatewayHost };
}

export interface App {
  readonly metric: string;
  readonly keepsOffline: boolean;
}

export class Installation {
  readonly world: GatewayWorld;
  readonly ledger = new Ledger();
  readonly uplink: Uplink;
  readonly network: PeerNetwork;
  readonly nodes: readonly Node[];
  fleet: HeadOffice | undefined;
  board!: VirtualBoard;
  app: App = { metric: "count", keepsOffline: true };
  /** The board receives nothing while this is true. */
  isBoardDeaf = false;
  /** The logs no longer have everything, so the nodes must not lose their states too. */
  needsStates = false;
  /** The share by which the clocks ran fast when they last drifted. */
  drift = 0.07;
  /** For the nodes that start from now on. */
  options: Pick<GatewayOptions, "limits" | "retentionMs"> & { readonly version?: number } = {};
  readonly #table = new ShareTable();
  readonly #office = new Office();
  readonly #devices: Broker;
  #isMeasuring = true;
  #chipId = 1n;

  constructor(seed: number, nodes: number) {
    this.world = new GatewayWorld(seed, { isPure: true });
    const { clock, random, broker } = this.world;
    this.uplink = new Uplink(clock);
    this.network = new PeerNetwork({ clock, random: random.fork("network") });
    this.#devices = broker.connect({ clientId: BOARD });
    this.nodes = Array.from({ length: nodes }, (_, at) => ({
      name: `node-${at + 1}`,
      number: at + 1,
      disk: new SimulatedDisk({ random: random.fork(`disk ${at}`), clock, syncMs: 1 }),
      state: new SimulatedState({ clock, random }),
    }));
  }

  /** Opens it with a fleet server behind the uplink, whose database it empties first. */
  async openWith(database: Database, sink?: RawSink): Promise<this & { readonly fleet: HeadOffice }> {
    const fleet = new HeadOffice(database, this.uplink, sink);
    await fleet.restore();
    const site = Object.assign(this, { fleet });
    await site.open();
    return site;
  }

  async open(): Promise<this> {
    await this.#devices.subscribe(`tardi/${SITE}/${BOARD}/down`, ({ payload }) => {
      if (!this.isBoardDeaf) this.board?.receive(payload);
    });
    for (const node of this.nodes) await this.start(node);
    await this.serveAt(this.node(0));
    this.install(this.app, "new board");
    await this.pass(3000);
    return this;
  }

  node(index: number): Node {
    return this.nodes[index % this.nodes.length] as Node;
  }

  async pass(ms: number, serveMs = SERVE_MS): Promise<void> {
    if (this.fleet === undefined) return this.world.clock.advance(ms);
    for (let left = ms; left > 0; left -= serveMs) {
      await this.world.clock.advance(Math.min(left, serveMs));
      await this.fleet.serve();
    }
  }

  /** Starts a node with a clock that is `offMs` ahead. */
  async start(node: Node, offMs = 0): Promise<void> {
    const { world } = this;
    const running: Node["running"] = {
      clock: new SkewedClock(world.clock),
      broker: world.broker.connect({ clientId: node.name }),
    };
    node.running = running;
    running.clock.jumpWall(offMs);
    const isAlive = (): boolean => node.running === running;
    const transport = this.network.transport(node.number, (call) => running.clock.run(call));
    const isSite = this.nodes.length > 1;
    const options: GatewayOptions = {
      ...running,
      site: SITE,
      disk: node.disk.mount(),
      state: node.state.mount(),
      random: world.random.fork(`${node.name} ${world.clock.monotonicMs()}`),
      meter: world.meter,
      logger: quietLogger,
      log: { segmentBytes: 64 * 1024 },
      limits: { checkpointMs: 5000, ...this.options.limits },
      retentionMs: { ...this.options.retentionMs },
      sources: [
        new PlainSource([
          ruleDecoder({
            rules: [{ family: "meter", topic: "meter/{device}", fields: FIELDS }],
            controls: [],
          }),
        ]),
      ],
      onFatal: (error) => isAlive() && world.fatal.push(error),
      forwarder: {
        ...UPLINK,
        takesCorrections: true,
        inFlightMax: 8,
        link: (store, live) => this.uplink.link(store, isAlive, live),
        ...(this.fleet && { openLive: (host) => new UplinkLive(host, LIVE) }),
        ...(isSite && {
          elect: (signal) =>
            isAlive() ? this.#office.elect(node.name, signal) : new Promise(() => undefined),
        }),
      },
      ...(isSite && {
        share: this.#table.shareOf(node.name),
        copies: {
          ...this.options,
          gateway: node.name,
          transport: { ...transport, send: (to, message) => isAlive() && transport.send(to, message) },
          slot: () => node.number,
          peers: () => this.nodes.filter((other) => other !== node).map(({ number }) => number),
        },
      }),
    };
    const inside = (host: GatewayHost) => {
      running.host = host;
      return { name: "ledger" };
    };
    running.gateway = await world.settle(openGatewayWith(options, [inside]));
  }

  /** Cuts a node's power. With `losesState`, it must rebuild its state from the log. */
  async kill(node: Node, losesState = false): Promise<void> {
    const { running } = node;
    delete node.running;
    running?.clock.end();
    this.uplink.dropDead();
    this.#table.forget(node.name);
    this.#office.end(node.name, { isDead: true });
    node.disk.powerCut();
    node.state.crash(false);
    if (losesState && !this.needsStates) node.state = new SimulatedState(this.world);
    await running?.broker.close();
    await this.network.transport(node.number, () => undefined).close();
  }

  /** Makes the node the owner of the devices. */
  async serveAt({ name }: Node): Promise<void> {
    if (this.nodes.length > 1) await this.world.settle(this.#table.give([BOARD, METER], name));
    await this.pass(1000);
  }

  cutOff({ number }: Node): void {
    for (const other of this.nodes) {
      this.network.cut(number, other.number);
      this.network.cut(other.number, number);
    }
  }

  stepClocks(ms: number): void {
    for (const { running } of this.nodes) running?.clock.jumpWall(ms);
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
      const at = this.world.clock.wallMs() - agoMs;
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
      () => (this.forwarder?.running?.gateway?.info().forwarder?.backlogBytes ?? 1e9) < 100,
    );
    await this.pass(2000);
    if (this.fleet !== undefined) await this.compared();
    if (this.world.fatal.length > 0) throw this.world.fatal[0];
  }

  /** Waits until the site has ended a comparison with the fleet server, and begins no further one. */
  async compared(): Promise<void> {
    const last = () => this.uplink.messages.findLast(({ type }) => type === "compare");
    for (let seen: unknown = null; seen !== last(); await this.pass(4000)) {
      await this.#until("the comparison has ended", () => Object(last()).step === "done");
      seen = last();
    }
  }

  get forwarder(): Node | undefined {
    return this.nodes.find(({ running }) => running?.gateway?.info().forwarder !== undefined);
  }

  historyAt({ running }: Node): StoredReading[] {
    if (running?.host === undefined) return [];
    const { history, state, projection } = running.host;
    return [...projection.rows.values()].flatMap(({ id: device, values }) =>
      Object.keys(values).flatMap((metric) =>
        history
          .raw(state, { device, metric, fromMs: 0, toMs: 8e15 })
          .points.map((point) => ({ ...point, device, metric })),
      ),
    );
  }

  /** Returns how many readings the hourly roll-ups of a node count. */
  rolledUpAt({ running }: Node): number {
    if (running?.host === undefined) return 0;
    let total = 0;
    for (const { id, values } of running.host.projection.rows.values())
      for (const metric of Object.keys(values)) {
        const series = new SeriesReader(running.host.state, seriesKey(id, metric));
        for (const { count } of series.units("hour", { fromMs: 0, toMs: TIME_MS_MAX })) total += count;
      }
    return total;
  }

  /** Returns the codes and the messages of the open alerts. */
  alerts(): string {
    const all = this.nodes.flatMap(({ running }) => running?.gateway?.alerts() ?? []);
    return all.flatMap(({ code, message, clearedMs }) => (clearedMs ? [] : `${code}: ${message}`)).join("\n");
  }

  async #until(what: string, isSo: () => boolean): Promise<void> {
    for (let turn = 0; turn < 1000; turn += 1) {
      await this.pass(130);
      if (isSo()) return;
    }
    throw new Error(`It never happened that ${what}.`);
  }
}
