// @needs gcc openssl
/** `tardi wifi --board esp32` opposite the component's own C code for the console. No ESP-IDF takes part. */
import { spawn } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { run } from "../../../boards/toolchain/to-c/tools.ts";
import { esp32Forget, esp32Set, esp32Status } from "../../../host/cli/wifi/esp32-commands.ts";
import type { Computer } from "../../../host/develop/usb-boards.ts";
import type { ByteStream } from "../../../host/io/seams.ts";
import { ERRORS } from "../../../protocols/table.ts";
import { FIXTURES, STRICT } from "../../support/component/programs.ts";
import { until } from "../../support/until.ts";

const folder = mkdtempSync(join(tmpdir(), "tardigrade-wifi-"));
const CA = join(folder, "ca.pem");
const OPTIONS = { port: "board", network: "Scheune ü", gateway: "gateway.lan", tls: true };
const secrets = async () => ["barn door", "device-secret"];

beforeAll(async () => {
  await run(
    "gcc",
    [...STRICT, "-fsanitize=address", join(FIXTURES, "wifi-console-main.c"), "-o", "console"],
    folder,
  );
  const key = ["-newkey", "rsa:2048", "-nodes", "-keyout", "key.pem"];
  await run("openssl", ["req", "-x509", ...key, "-subj", "/CN=test", "-out", CA], folder);
});
afterAll(() => rmSync(folder, { recursive: true }));

/** The command's pauses take no time, but its clock stands still while the board owes an answer. */
function board(statuses: readonly string[], garble = (bytes: Uint8Array) => bytes) {
  const child = spawn(join(folder, "console"), statuses);
  onTestFinished(() => void child.kill());
  const seen = { saved: "", sent: "" };
  let [nowMs, answers] = [0, 0];
  const asked = () => seen.sent.match(/tardi-wifi [^\n]*\n/g)?.length ?? 0;
  let listener = (_bytes: Uint8Array) => {};
  child.stderr.on("data", (text) => {
    seen.saved += text;
  });
  child.stdout.on("data", (bytes: Buffer) => {
    answers += bytes.toString().match(/tardi-(wifi|app): /g)?.length ?? 0;
    listener(bytes);
  });
  const stream: Partial<ByteStream> = {
    write: (bytes) => {
      seen.sent += Buffer.from(bytes).toString();
      return statuses.length === 0 || child.stdin.write(garble(bytes));
    },
    onData: (added) => {
      listener = added;
      return () => {};
    },
    close: () => {},
  };
  const computer: Computer = {
    ports: { list: async () => [], open: async () => stream as ByteStream },
    clock: {
      monotonicMs: () => nowMs,
      wallMs: () => nowMs,
      alarm: (ms, call) => {
        nowMs += ms;
        void until("the board answers", () => statuses.length === 0 || answers >= asked()).then(call);
        return () => {};
      },
    },
  };
  return { computer, seen };
}

test("the board gets every setting, and only the certificates of the file, although a byte is garbled", async () => {
  const both = join(folder, "both.pem");
  writeFileSync(both, readFileSync(join(folder, "key.pem"), "utf8") + readFileSync(CA, "utf8"));
  let pieces = 0;
  const garble = (bytes: Uint8Array) => (++pieces === 5 ? bytes.with(3, bytes[3] === 48 ? 49 : 48) : bytes);
  const { computer, seen } = board(["off", "joining", "cannot join", "connecting", "online"], garble);
  await esp32Set("pot-1", { ...OPTIONS, site: "farm", ca: both }, computer, secrets);
  const expected = `Scheune ü|barn door|mqtts://gateway.lan:8883|farm|pot-1|device-secret|${readFileSync(CA, "utf8")}`;
  await until("the board has printed its settings", () => seen.saved.length >= expected.length);
  expect(seen.saved).toBe(expected);
  expect(seen.sent.match(/tardi-wifi set/g)).toHaveLength(2);
});

test.for([
  ["wrong password", "Give the network's password again"],
  ["wrong password 15", "(the driver's reason is 15, 4WAY_HANDSHAKE_TIMEOUT). Give the network's"],
  ["off", "Name a network with `tardi wifi set`"],
  ["waiting for an address", "still: waiting for an address"],
  [`error ${ERRORS.MQTT_LOGIN.number}`, `(MQTT_LOGIN). ${ERRORS.MQTT_LOGIN.help}`],
] as const)("the status %s is explained", async ([status, message]) => {
  await expect(esp32Status(OPTIONS, board([status]).computer)).rejects.toThrow(message);
});

test("a board that cannot save says so, and one that does not answer gets no password", async () => {
  await expect(esp32Set("full", OPTIONS, board(["off"]).computer, secrets)).rejects.toThrow("(not saved)");
  const silent = board([]);
  await expect(esp32Set("pot-1", OPTIONS, silent.computer, secrets)).rejects.toThrow("does not answer");
  expect(silent.seen.sent).not.toContain("set");
});

test("the board gets several nodes and its will", async () => {
  const { computer, seen } = board(["off", "online"]);
  const options = {
    ...OPTIONS,
    gateway: "one.lan, two.lan:1234",
    will: "unretained",
    willTopic: "a/b",
  } as const;
  await esp32Set("pot-1", options, computer, secrets);
  await until("the board has printed its settings", () => seen.saved.endsWith("|1 a/b"));
  expect(seen.saved).toContain("|mqtts://one.lan:8883,mqtts://two.lan:1234|");
});

test("a board that has its network from Improv gets only its gateway, and a country", async () => {
  const options = { ...OPTIONS, network: undefined, country: "de" };
  const answerAll = async (questions: readonly string[]) => questions.map(() => "device-secret");
  await expect(esp32Set("pot-1", options, board(["online"]).computer, answerAll)).rejects.toThrow(
    "--network",
  );
  const { computer, seen } = board(["no gateway", "no gateway", "online"]);
  await esp32Set("pot-1", options, computer, answerAll);
  await until("the board has printed its settings", () => seen.saved.endsWith("|DE"));
  expect(seen.saved).toBe("Shed|from Improv|mqtts://gateway.lan:8883|home|pot-1|device-secret||DE");
});

test("forget erases the settings", async () => {
  const { computer, seen } = board(["online"]);
  await esp32Forget(OPTIONS, computer);
  await until("the board has erased them", () => seen.saved === "erased");
  expect(seen.sent).toContain("tardi-wifi forget");
});

test.for([
  [{ port: undefined }, "--port"],
  [{ gateway: "one.lan," }, "HOST:PORT"],
  [{ gateway: "a,b,c,d,e,f" }, "at most 5 nodes"],
  [{ willTopic: "a/#" }, "neither + nor #"],
  [{ board: "pico-w" }, "--ca"],
  [{ country: "UK" }, "such as DE, GB or US"],
  [{ country: "Germany" }, "two letters"],
  [{ site: "My Farm" }, "A site's name"],
  [{ ca: join(folder, "key.pem") }, "has no certificate"],
  [{ ca: CA, tls: false }, "no effect"],
] as const)("wrong options are refused before anything is sent: %#", async ([wrong, message]) => {
  const { computer, seen } = board(["off"]);
  await expect(esp32Set("pot-1", { ...OPTIONS, ...wrong }, computer, secrets)).rejects.toThrow(message);
  expect(seen.sent).toBe("");
});
