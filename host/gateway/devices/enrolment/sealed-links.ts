/**
 * Stands between the links and ingest where a site demands enrolment: nothing of a board passes but what its
 * accepted key has sealed, whatever carried it.
 *
 *   board                         gateway
 *     ├─ hello ────────────────────►│  held back; the handshake's prologue
 *     │◄──────────────── handshake ─┤
 *     ├─ handshake (key, code) ────►│  not accepted: a welcome that refuses
 *     │◄───── handshake (site key) ─┤  the hello goes to ingest
 *     │◄═══════ sealed(...) ═══════►│  counters only rise, so nothing is taken twice
 *
 * A forged hello or handshake leaves a working link as it is. Receipts, requests for a hello, refusals and
 * MQTT's availability are not sealed: who can forge them can disturb a link, and no more.
 */
import { decodeMessage, encodeMessage } from "../../../../protocols/message.ts";
import type { Hello, Message, Sealed } from "../../../../protocols/messages.generated.ts";
import { ERRORS, type ErrorCode, LIMITS } from "../../../../protocols/table.ts";
import type { Cipher, Handshake } from "../../../io/devices/noise.ts";
import type { Clock } from "../../../io/seams.ts";
import type { ErrorReports } from "../../../model/ports.ts";
import type { Enrolled } from "../../../model/service/enrolment.ts";
import { welcomeTo } from "../../data/ingest/device-requests.ts";
import { newSession } from "../../data/ingest/session.ts";
import type { Registry } from "./registry.ts";

/** As long as a board waits for the next step. */
const HANDSHAKE_MS = 10_000;
/** Beyond it the oldest is forgotten, and its board greets again. */
const GREETINGS_MAX = 5000;
const UNANSWERED_MAX = 3;

export interface EnrolmentOptions {
  readonly registry: Registry;
  readonly handshake: (prologue: Uint8Array) => Handshake;
  /** Devices that are let through as they are. */
  readonly except: readonly string[];
}

interface Parts {
  readonly clock: Clock;
  readonly monitor: ErrorReports;
  readonly deliver: (device: string, payload: Uint8Array) => void;
  readonly transmit: (device: string, message: Message) => void;
  readonly isProxied: (device: string) => boolean;
  /** Its key is revoked: its session ends. */
  readonly onCut: (device: string) => void;
  readonly onError: (error: unknown) => void;
}

interface Greeting {
  readonly atMs: number;
  readonly hello?: Hello;
  handshake?: Handshake | undefined;
  refusedKey?: string;
}

interface Link {
  readonly key: string;
  readonly cipher: Cipher;
  /** Links in a row before this one on which the board said nothing. */
  readonly unanswered: number;
  sent: number;
  received: number;
}

export class SealedLinks {
  readonly registry: Registry;
  readonly #options: EnrolmentOptions;
  readonly #parts: Parts;
  readonly #greetings = new Map<string, Greeting>();
  readonly #links = new Map<string, Link>();

  constructor(options: EnrolmentOptions, parts: Parts) {
    this.registry = options.registry;
    this.#options = options;
    this.#parts = parts;
  }

  receive(device: string, payload: Uint8Array): void {
    if (this.#options.except.includes(device)) return this.#parts.deliver(device, payload);
    const decoded = decodeMessage(payload);
    const message = decoded.ok ? decoded.message : undefined;
    const link = this.#links.get(device);
    if (message?.kind === "hello") this.#greeted(device, message, payload);
    else if (message?.kind === "handshake") this.#answered(device, message.bytes).catch(this.#parts.onError);
    else if (link === undefined) this.#askHello(device);
    else if (message?.kind === "sealed") this.#open(device, link, message);
    else this.#report("MESSAGE_FORGED", device);
  }

  send(device: string, message: Message): void {
    const { transmit, isProxied } = this.#parts;
    if (message.kind === "helloRequest" || isProxied(device) || this.#options.except.includes(device))
      return transmit(device, message);
    const link = this.#links.get(device);
    if (link === undefined) return;
    const counter = link.sent++;
    transmit(device, { kind: "sealed", bytes: link.cipher.seal(counter, encodeMessage(message)), counter });
  }

  /** Cuts off who is revoked, and calls who has been accepted while it waited. */
  follow(boards: readonly Enrolled[]): void {
    for (const { device, key, standing } of boards) {
      const isCut =
        standing === "revoked" && this.#links.get(device)?.key === key && this.#links.delete(device);
      if (!isCut && (standing !== "accepted" || this.#greetings.get(device)?.refusedKey !== key)) continue;
      this.#greetings.delete(device);
      if (isCut) this.#parts.onCut(device);
      else this.#askHello(device);
    }
  }

  #greeted(device: string, hello: Hello, payload: Uint8Array): void {
    if ((hello.capabilities & (1 << LIMITS.HAS_KEY_BIT)) === 0)
      return this.#refuse("ENROLMENT_NEEDED", device, hello);
    // MQTT may bring it twice, and the board answers one handshake only.
    if (this.#greetings.get(device)?.hello?.session === hello.session) return;
    const handshake = this.#options.handshake(Uint8Array.from(payload));
    this.#remember(device, { hello, handshake });
    this.#parts.transmit(device, { kind: "handshake", bytes: handshake.first, session: hello.session });
  }

  async #answered(device: string, second: Uint8Array): Promise<void> {
    const { clock, transmit, deliver } = this.#parts;
    const greeting = this.#greetings.get(device);
    const proof = greeting?.handshake?.read(second);
    if (greeting?.hello === undefined || proof === undefined) return;
    const { hello, atMs } = greeting;
    // A second link with these keys would use its counters again.
    greeting.handshake = undefined;
    const board = await this.registry.admit(device, proof);
    if (this.#greetings.get(device) !== greeting) return;
    if (board.standing !== "accepted" || board.device !== device) {
      if (board.device === device) greeting.refusedKey = proof.key;
      return this.#refuse(
        board.standing === "waiting" ? "ENROLMENT_WAITING" : "ENROLMENT_REFUSED",
        device,
        hello,
      );
    }
    const before = this.#links.get(device);
    const unanswered = before?.received === 0 ? before.unanswered + 1 : 0;
    if (unanswered >= UNANSWERED_MAX) this.#report("ENROLLED_ELSEWHERE", device);
    this.#links.set(device, { key: proof.key, cipher: proof.cipher, unanswered, sent: 0, received: 0 });
    transmit(device, { kind: "handshake", bytes: proof.third, session: hello.session });
    // Its uptime is taken to be that of this moment, and dates all of its readings.
    const uptimeUs = hello.uptimeUs + Math.round((clock.monotonicMs() - atMs) * 1000);
    deliver(device, encodeMessage({ ...hello, uptimeUs }));
  }

  #open(device: string, link: Link, { counter, bytes }: Sealed): void {
    if (counter < link.received) return;
    const payload = link.cipher.open(counter, bytes);
    if (payload === undefined) return this.#report("MESSAGE_FORGED", device);
    link.received = counter + 1;
    this.#parts.deliver(device, payload);
  }

  #askHello(device: string): void {
    const last = this.#greetings.get(device);
    if (last !== undefined && this.#parts.clock.monotonicMs() - last.atMs < HANDSHAKE_MS) return;
    this.#remember(device, {});
    this.#parts.transmit(device, { kind: "helloRequest", code: ERRORS.SESSION_UNKNOWN.number });
  }

  #remember(device: string, greeting: Omit<Greeting, "atMs">): void {
    this.#greetings.delete(device);
    this.#greetings.set(device, { ...greeting, atMs: this.#parts.clock.monotonicMs() });
    const [oldest = ""] = this.#greetings.keys();
    if (this.#greetings.size > GREETINGS_MAX) this.#greetings.delete(oldest);
  }

  #refuse(code: ErrorCode, device: string, hello: Hello): void {
    this.#report(code, device);
    this.#parts.transmit(
      device,
      welcomeTo(newSession(device), hello, { refused: code, wallMs: this.#parts.clock.wallMs(), hlc: 0n }),
    );
  }

  #report(code: ErrorCode, device: string): void {
    this.#parts.monitor.report(code, {
      component: "enrolment",
      device,
      message: `${device}: ${ERRORS[code].help}`,
    });
  }
}
