/** Collects a modem's bytes into lines, and follows its connection with a state machine. */
import { samples } from "./input.ts";

type State = "off" | "searching" | "online" | "sending";
type Reply = { kind: "ok" | "error" | "other" } | { kind: "signal" | "network"; value: number };

const LINES = ["OK", "ERROR", "+CSQ: 21,0", "+CREG: 0,1", "+CREG: 0,2", "RING", "OK", "+CSQ: 6,99"];
const received = new Uint8Array(3072);
let receivedCount = 0;
for (const sample of samples) {
  const line = `${LINES[(sample >> 3) & 7]}\r\n`;
  for (let at = 0; at < line.length; at++) received[receivedCount++] = line.charCodeAt(at);
}

function parse(line: string): Reply {
  if (line === "OK") return { kind: "ok" };
  if (line === "ERROR") return { kind: "error" };
  if (line.startsWith("+CSQ: ")) return { kind: "signal", value: parseInt(line.slice(6), 10) };
  if (!line.startsWith("+CREG: ")) return { kind: "other" };
  return { kind: "network", value: parseInt(line.slice(line.indexOf(",") + 1), 10) };
}

class Modem {
  state: State = "off";
  signal = 0;
  sent = 0;
  private line = "";

  take(byte: number): void {
    if (byte === 10) {
      this.handle(parse(this.line));
      this.line = "";
    } else if (byte !== 13) this.line += String.fromCharCode(byte);
  }

  private handle(reply: Reply): void {
    if (reply.kind === "signal") this.signal = reply.value;
    else if (reply.kind === "error") this.state = "off";
    else if (reply.kind === "network") this.state = reply.value === 1 ? "online" : "searching";
    else if (this.state === "online" && this.signal > 9) this.state = "sending";
    else if (this.state === "sending" && reply.kind === "ok") {
      this.sent += this.signal;
      this.state = "online";
    }
  }
}

export function run(): number {
  const modem = new Modem();
  for (let at = 0; at < receivedCount; at++) modem.take(received[at]);
  return modem.sent;
}
