/**
 * Choice of the MQTT version for a broker: 5, which tells its limits and refusals, or 3.1.1 where it knows no
 * other.
 *
 * A broker that does not know version 5 should refuse with return code 1 (MQTT 3.1.1, section 3.1.2.2). Some
 * end the connection without a word, as does a proxy whose broker is away. So 3.1.1 that is taken after such
 * silence is not believed before version 5 was met with silence once more.
 */
import type { MqttVersion } from "./publish-packets.ts";
import { REASON } from "./reason-codes.ts";

/** "Unacceptable protocol version" of MQTT 3.1.1. */
const OLD_UNACCEPTABLE = 1;
/** One may be a broker that was just going down. */
const SILENCES_MAX = 2;

export class VersionChoice {
  #version: MqttVersion;
  #silences = 0;
  /** 3.1.1 was taken after silence; version 5 is asked once more. */
  #isChecking = false;
  #isSettled: boolean;

  constructor(known?: MqttVersion) {
    this.#version = known ?? 5;
    this.#isSettled = known !== undefined;
  }

  get next(): MqttVersion {
    return this.#version;
  }

  /** The connection was taken. False: end it and begin again with `next`. */
  accepted(): boolean {
    if (this.#version === 5) this.#isSettled = true;
    if (this.#isSettled) return true;
    this.#version = 5;
    this.#isChecking = true;
    return false;
  }

  refused(reason: number): void {
    if (this.#version === 4 || (reason !== OLD_UNACCEPTABLE && reason !== REASON.versionUnsupported)) return;
    this.#version = 4;
    this.#isSettled = true;
  }

  /** The server was reached, and ended the connection without an answer. */
  silent(): void {
    if (this.#isSettled) return;
    this.#silences += 1;
    if (this.#version === 4) {
      this.#version = 5;
      this.#silences = 0;
    } else if (this.#isChecking) {
      this.#version = 4;
      this.#isSettled = true;
    } else if (this.#silences >= SILENCES_MAX) this.#version = 4;
  }
}
