/** The uplink's part of `tardi doctor`: it logs in as the forwarder does, publishes, and subscribes. */
import { randomBytes } from "node:crypto";
import { BRIDGE, bridgeTopic } from "../../../protocols/topic.ts";
import type { ForwardConfig, Kind } from "../../gateway/services/forwarding/config.ts";
import { uplinkMessage } from "../../gateway/services/forwarding/forwarder-message.ts";
import { loginProblem } from "../../io/mqtt/connect-errors.ts";
import { payloadDigest } from "../../io/mqtt/payload-digest.ts";
import type { MqttVersion } from "../../io/mqtt/publish-packets.ts";
import type { Peer } from "../../io/mqtt/qos2-packet.ts";
import { Connection, type Ending, type Probe, problemOf } from "../../io/mqtt/raw-connection.ts";
import { REASON } from "../../io/mqtt/reason-codes.ts";
import { withoutSecrets } from "../../io/yaml/secrets.ts";
import { type Finding, finding } from "../finding.ts";
import { planUplink, type UplinkPlan } from "./plan.ts";

const CHECK = "forwarding";
const TYPES: Readonly<Partial<Record<Kind, string>>> = {
  states: "state",
  status: "status",
  alerts: "alert",
  health: "site",
};

interface Session {
  readonly connection: Connection;
  readonly peer: Peer | undefined;
}

export async function examineUplink(forward: ForwardConfig, site: string): Promise<readonly Finding[]> {
  const plan = planUplink(forward, site);
  const { clientId, qos } = plan.link;
  // The forwarder's own id would interrupt a running gateway, and at QoS 2 would lose its session.
  const findings = await examineAs(`tardi-doctor-${randomBytes(4).toString("hex")}`, forward, plan, site);
  if (clientId === undefined || findings.every(({ state }) => state === "ok")) return findings;
  if (qos === 1) return examineAs(clientId, forward, plan, site);
  const note = " This check uses another client id than forward.clientId.";
  return findings.map((one) => (one.state === "ok" ? one : { ...one, advice: one.advice + note }));
}

async function examineAs(
  clientId: string,
  forward: ForwardConfig,
  plan: UplinkPlan,
  site: string,
): Promise<readonly Finding[]> {
  const { link, format } = plan;
  const login = { ...link, ...(link.freshPassword && { password: link.freshPassword() }) };
  let session: Session | undefined;
  // A broker may refuse something by closing the connection, and the next check needs a new one.
  const open = async (): Promise<Session> => {
    if (!session?.connection.isOpen) session = await logIn(login, clientId, link.version ?? 5);
    return session;
  };
  try {
    const findings = [await examinePublish(await open(), link)];
    if (findings[0]?.state === "failed") return findings;
    for (const [kind, probe] of otherProbes(forward, plan)) {
      const problem = problemOf(await (await open()).connection.probe(probe, 1));
      const advice = `Allow that topic at the broker, or leave ${kind} out of forward.kinds.`;
      if (problem)
        findings.push(
          finding(`uplink ${kind}`, "warning", `a publish on ${probe.topic} fails: ${problem}`, advice),
        );
    }
    if (forward.preset === "fleet") findings.push(await examineFleet(await open(), link.probe, site));
    if ((forward.requests ?? "off") === "off") return findings;
    const { filter } = format.requests;
    const problem = problemOf(await (await open()).connection.subscribe([filter], 1));
    return [
      ...findings,
      problem === undefined
        ? finding(
            "uplink requests",
            "ok",
            `whoever may publish on ${filter} has the role ${forward.requests}`,
          )
        : finding(
            "uplink requests",
            "failed",
            `the subscription to ${filter} fails: ${problem}`,
            "Allow it at the broker.",
          ),
    ];
  } catch (error) {
    const { detail, advice } = loginProblem(error, login);
    return [finding(CHECK, "failed", detail, advice)];
  } finally {
    await session?.connection.end();
  }
}

async function examinePublish({ connection, peer }: Session, link: UplinkPlan["link"]): Promise<Finding> {
  const { probe, qos } = link;
  const url = withoutSecrets(link.url);
  if (peer === undefined)
    return finding(CHECK, "failed", `${url} supports only QoS 0`, "Allow QoS 1 or 2 at the broker.");
  const problem = problemOf(await connection.probe(probe, 1));
  if (problem !== undefined)
    return finding(
      CHECK,
      "failed",
      `${url} accepts the log-in, but a publish on ${probe.topic} fails: ${problem}`,
      "Allow this client to publish on that topic, and check its quota.",
    );
  const hasQos2 = qos !== 1 && peer.qos === 2 && (await connection.probe(probe, 2)) === "accepted";
  if (qos === 2 && !hasQos2)
    return finding(CHECK, "failed", `${url} does not support QoS 2`, "Set forward.qos to 1.");
  const detail = `${url} acknowledged a publish; delivery is ${hasQos2 ? "exactly once (QoS 2)" : "at least once (QoS 1)"}`;
  if (!hasQos2 && qos === undefined)
    return finding(
      CHECK,
      "warning",
      detail,
      "The broker has no QoS 2. Set forward.qos to 1, and deduplicate messages by their id.",
    );
  const mayDrop = peer.version === 4 && link.version === undefined;
  return finding(
    CHECK,
    "ok",
    detail,
    mayDrop ? "MQTT 3.1.1 cannot report a refused message, so check that messages arrive." : "",
  );
}

async function examineFleet({ connection }: Session, probe: Probe, site: string): Promise<Finding> {
  const topic = bridgeTopic(site, "confirm");
  const { promise, resolve } = Promise.withResolvers<boolean>();
  connection.onMessage = (_topic, payload) =>
    String(payload).includes(payloadDigest(probe.payload)) && resolve(true);
  await connection.subscribe([topic], 1);
  await connection.probe(probe, 1);
  const timer = setTimeout(resolve, connection.answerMs, false);
  return (await promise.finally(() => clearTimeout(timer)))
    ? finding("fleet server", "ok", "it has confirmed a publish")
    : finding(
        "fleet server",
        "failed",
        "no confirmation came",
        `Check the fleet server and its database, and that the site may read ${topic}.`,
      );
}

/** With batches, all kinds share one topic. */
function otherProbes(
  { kinds }: ForwardConfig,
  { format, batch }: UplinkPlan,
): readonly (readonly [string, Probe])[] {
  const { json } = uplinkMessage({ type: "probe" });
  return Object.entries(batch === undefined ? TYPES : {})
    .filter(([kind]) => kinds?.some((one) => one === kind) ?? true)
    .map(([kind, type]) => [kind, format.stored([{ type, device: BRIDGE, json }], false)]);
}

async function logIn(
  login: UplinkPlan["link"],
  clientId: string,
  protocolVersion: MqttVersion,
): Promise<Session> {
  const connection = new Connection(login, { clientId, clean: true, protocolVersion });
  connection.answerMs = Math.min(
    connection.answerMs,
    (login.limits?.answerSeconds ?? Number.POSITIVE_INFINITY) * 1000,
  );
  const result = await new Promise<Session | Ending>((resolve) => {
    connection.onUp = (_connection, peer) => resolve({ connection, peer });
    connection.onEnd = resolve;
  });
  if ("connection" in result) return result;
  const { refused, isReached, error } = result;
  const mayBeVersion = isReached && [undefined, 1, REASON.versionUnsupported].includes(refused);
  if (protocolVersion === 5 && login.version === undefined && mayBeVersion) return logIn(login, clientId, 4);
  throw error ?? new Error("connection closed");
}
