/** The section `forward` of tardigrade.yaml. */

import { type Static, Type } from "typebox";
import { usesTls } from "../../../io/mqtt/login.ts";
import { checkLogin, LOGIN_KEYS } from "../../../io/mqtt/login-config.ts";
import type { Path } from "../../../io/yaml/path.ts";
import { closed, MQTT_URL, oneOf, text, whole } from "../../../io/yaml/schema-parts.ts";

export const KINDS = ["telemetry", "states", "status", "alerts", "health"] as const;
export type Kind = (typeof KINDS)[number];
export const PRESETS = ["aws-iot", "azure-iot-hub", "azure-event-grid", "thingsboard", "fleet"] as const;
/** AWS and Event Grid allow eight levels in a topic, and a response takes up to six. */
const PREFIX_LEVELS_MAX = 2;

const optional = (description: string, minimum: number, maximum: number) =>
  Type.Optional(whole(description, { minimum, maximum }));

const Limits = Type.Object(
  {
    publishesPerSecond: optional("Publishes that the broker allows in a second", 1, 1_000_000),
    bytesPerSecond: optional("Bytes that the broker or the line allows in a second", 1024, 2 ** 30),
    pointsPerSecond: optional("Data points that ThingsBoard allows in a second", 2, 10_000_000),
    packetBytes: optional("Size of the largest packet that the broker accepts", 1024, 2 ** 28),
    inFlight: optional("Publishes that may wait for their acknowledgement at once", 1, 64),
    answerSeconds: optional("Seconds after which an unanswered publish is sent again (default: 10)", 1, 600),
  },
  { ...closed, description: "Limits of the upstream broker that it does not state itself" },
);

const Batch = Type.Object(
  {
    bytes: optional("Size of a full batch (default: 32768, or that of the preset)", 1024, 256 * 1024),
    waitMs: optional("Milliseconds that a message waits for others (default: 1000)", 0, 3_600_000),
    holdSeconds: optional(
      "Send a batch again if the connection ends within this many seconds of its acknowledgement, for a broker that acknowledges before it saves; needs qos 1",
      1,
      5,
    ),
  },
  { ...closed, description: "Send many messages in one publish; {} turns that on with the defaults" },
);

export const Forward = Type.Object(
  {
    url: text("URL of the upstream broker, such as mqtts://cloud:8883", { pattern: MQTT_URL }),
    preset: Type.Optional(
      oneOf(PRESETS, { description: "Use the topics, payloads and limits of this service" }),
    ),
    clientId: Type.Optional(
      text(
        "MQTT client id on the upstream broker, which no other client may use (default: generated, or the site's name for AWS and Azure)",
        { pattern: "^[ -~]{1,128}$" },
      ),
    ),
    topicPrefix: Type.Optional(
      text("Prefix for each forwarded topic, such as plant-7/", { pattern: "^[^#+\\u0000]+$" }),
    ),
    ...LOGIN_KEYS,
    qos: optional(
      "2 delivers exactly once, and 1 at least once (default: the highest that the broker supports)",
      1,
      2,
    ),
    limits: Type.Optional(Limits),
    batch: Type.Optional(Batch),
    kinds: Type.Optional(
      Type.Array(oneOf(KINDS, { description: "A kind of message" }), {
        minItems: 1,
        maxItems: KINDS.length,
        description: "What to send (default: everything); the list must include telemetry",
      }),
    ),
    requests: Type.Optional(
      oneOf(["off", "viewer", "operator"], {
        description:
          "Accept requests from the upstream broker, and carry them out with this role (default: off)",
      }),
    ),
    acceptRules: Type.Optional(
      Type.Boolean({
        description:
          "Also check the alert rules that a fleet server wants for a tag; needs requests: operator (default: false)",
      }),
    ),
  },
  { ...closed, description: "The uplink, which forwards the site's data to an upstream broker" },
);

export type ForwardConfig = Static<typeof Forward>;

export function checkForward(forward: ForwardConfig, add: (path: Path, message: string) => void): void {
  const { preset, qos, batch, kinds } = forward;
  // That preset makes the user name itself.
  checkLogin("forward", preset === "azure-iot-hub" ? { username: "", ...forward } : forward, add);
  if (kinds?.includes("telemetry") === false)
    add(["forward", "kinds"], "forward.kinds must include telemetry");
  if (batch?.holdSeconds !== undefined && qos !== 1 && preset === undefined)
    add(
      ["forward", "batch", "holdSeconds"],
      "forward.batch.holdSeconds repeats messages, so it needs forward.qos 1",
    );
  if (forward.limits?.pointsPerSecond !== undefined && preset !== "thingsboard")
    add(
      ["forward", "limits", "pointsPerSecond"],
      "forward.limits.pointsPerSecond needs forward.preset thingsboard",
    );
  const problem = preset && presetProblem(forward);
  if (problem !== undefined) add(["forward", "preset"], `forward.preset ${preset} ${problem}`);
}

function presetProblem(forward: ForwardConfig): string | undefined {
  const { preset, url, qos, topicPrefix, username, tls } = forward;
  const password = forward.password ?? forward.passwordEnv;
  if (qos === 2) return "works only with qos 1; remove forward.qos";
  if (!URL.canParse(url)) return "needs a url such as mqtts://HOST:8883";
  if (topicPrefix !== undefined && preset !== "aws-iot" && preset !== "azure-event-grid")
    return "has fixed topics; remove forward.topicPrefix";
  if (preset === "fleet") return undefined;
  if (preset === "thingsboard")
    return (forward.token ?? forward.tokenEnv ?? username ?? tls?.cert)
      ? undefined
      : "needs the gateway device's access token in tokenEnv";
  if (!usesTls(url)) return "needs a url that begins with mqtts:// or wss://";
  if ((topicPrefix ?? "").split("/").length - 1 > PREFIX_LEVELS_MAX)
    return `allows at most ${PREFIX_LEVELS_MAX} slashes in forward.topicPrefix`;
  if (tls?.cert !== undefined) return undefined;
  if (preset === "azure-iot-hub")
    return password
      ? undefined
      : "needs the device's connection string in passwordEnv, or tls.cert and tls.key";
  return preset === "aws-iot" && username !== undefined
    ? undefined
    : "needs a client certificate in tls.cert and tls.key";
}
