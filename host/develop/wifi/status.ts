/** What a board says of its Wi-Fi (firmware/ports/bare/rp2/wifi.c), and what to do about it. */
import { TardigradeError } from "../../../protocols/error.ts";
import type { ByteStream, Clock } from "../../io/seams.ts";

export const REMEDIES = new Map([
  ["off", "Name a network with `tardi wifi set`."],
  [
    "module silent",
    "Check that the module has ESP-AT firmware, power and a common ground, and that GP0 and GP1 go to its AT port (GPIO16 and GPIO17 of an ESP32-WROOM-32). For the radio of a Pico W, use --board pico-w. See docs/guides/pico.md.",
  ],
  [
    "module too old",
    "Flash a newer ESP-AT: 2.4 or later on an ESP32 or ESP32-C3, and 2.2 or later on an ESP8266.",
  ],
  [
    "module restarted",
    "The module's power supply may be too weak: it draws up to 500 mA while it transmits.",
  ],
  ["radio silent", "Check that the board is a Pico W or Pico 2 W, and not one without a radio."],
  [
    "network not found",
    "Check the network's name, that it offers 2.4 GHz, and that it is in range. On the channels 12 and 13, an ESP32 or Pico W may need --country.",
  ],
  [
    "unknown country",
    "The network was not found, and ESP-IDF does not know the code of --country. Give that of a country with the same channels.",
  ],
  [
    "no gateway",
    "The board is on its network. Name its gateway with `tardi wifi set`, which needs no --network now.",
  ],
  ["wrong password", "Give the network's password again with `tardi wifi set`."],
  [
    "unsuitable security",
    "The network does not have the security that the board expects. With a password it needs WPA2 or WPA3, and without one it needs an open network.",
  ],
  [
    "cannot join",
    "The access point does not answer or assigns no address: check the distance, its MAC filter and DHCP.",
  ],
  [
    "gateway not reached",
    "Check that the gateway is running with a section `wifi`, that the address and port are right, and " +
      "that no firewall blocks them.",
  ],
  [
    "gateway refuses",
    "Check `wifi.devices`, `wifi.tls` and the device's password, and read the gateway's log. An ESP32 or ESP32-C3 with ESP-AT before 2.4 also fails this way.",
  ],
]);
/** Longer than joining and both tries to connect. */
const SETTLE_MS = 150_000;
const KEPT_CHARS_MAX = 256;

/**
 * Resolves once the board is online or its app sleeps; rejects with what is in the way. Closes the stream.
 */
export function settledStatus(stream: ByteStream, clock: Clock): Promise<"online" | "resting"> {
  const { promise, resolve, reject } = Promise.withResolvers<"online" | "resting">();
  let text = "";
  let status = "nothing";
  stream.onData((bytes) => {
    text = (text + Buffer.from(bytes).toString("latin1")).slice(-KEPT_CHARS_MAX);
    status = [...text.matchAll(/wifi: ([a-z ]+)\r\n/g)].at(-1)?.[1] ?? status;
    if (status === "online" || status === "resting") resolve(status);
    else if (REMEDIES.has(status))
      reject(new TardigradeError("CONNECTION_FAILED", `Wi-Fi: ${status}. ${REMEDIES.get(status)}`));
  });
  stream.onClose((error) => reject(error ?? new TardigradeError("SERIAL_LOST", "The port was closed.")));
  const cancel = clock.alarm(SETTLE_MS, () =>
    reject(
      new TardigradeError(
        "TIMED_OUT",
        `After ${SETTLE_MS / 1000} s, the board's Wi-Fi status is still: ${status}.`,
      ),
    ),
  );
  return promise.finally(() => {
    cancel();
    stream.close();
  });
}
