/** Which sections `forward` the configuration accepts. */

import { Value } from "typebox/value";
import { expect, test } from "vitest";
import {
  checkForward,
  Forward,
  type ForwardConfig,
} from "../../../../../host/gateway/services/forwarding/config.ts";

const url = "mqtts://cloud.example:8883";
const tls = { cert: "a.pem", key: "a.key" };

test.each([
  ["limits", "publishesPerSecond", 1, 1_000_000],
  ["limits", "bytesPerSecond", 1024, 1_073_741_824],
  ["limits", "pointsPerSecond", 2, 10_000_000],
  ["limits", "packetBytes", 1024, 268_435_456],
  ["limits", "inFlight", 1, 64],
  ["limits", "answerSeconds", 1, 600],
  ["batch", "bytes", 1024, 262_144],
  ["batch", "waitMs", 0, 3_600_000],
  ["batch", "holdSeconds", 1, 5],
  ["", "qos", 1, 2],
])("%s %s goes from %i to %i", (section, key, low, high) => {
  const fits = (value: number) =>
    Value.Check(Forward, { url, ...(section ? { [section]: { [key]: value } } : { [key]: value }) });
  expect([low - 1, low, high, high + 1].map(fits)).toEqual([false, true, true, false]);
});

test.each<[Partial<ForwardConfig>, string?]>([
  [{ kinds: ["telemetry"], qos: 1, batch: { holdSeconds: 1 } }],
  [{ kinds: ["alerts"] }, "must include telemetry"],
  [{ batch: { holdSeconds: 1 } }, "needs forward.qos 1"],
  [{ preset: "fleet", batch: { holdSeconds: 1 }, url: "mqtt://plain" }],
  [{ limits: { pointsPerSecond: 5 } }, "needs forward.preset thingsboard"],
  [{ preset: "fleet", qos: 2 }, "only with qos 1"],
  [{ preset: "fleet", url: "mqtts://a:b" }, "needs a url such as"],
  [{ preset: "fleet", topicPrefix: "a/" }, "fixed topics"],
  [{ preset: "thingsboard", tokenEnv: "T", limits: { pointsPerSecond: 5 } }],
  [{ preset: "thingsboard" }, "access token"],
  [{ preset: "aws-iot", tls, topicPrefix: "a/b/" }],
  [{ preset: "aws-iot", username: "u" }],
  [{ preset: "aws-iot" }, "client certificate"],
  [{ preset: "aws-iot", username: "u", url: "mqtt://plain" }, "begins with mqtts"],
  [{ preset: "azure-event-grid", tls, topicPrefix: "a/b/c/" }, "at most 2 slashes"],
  [{ preset: "azure-event-grid", username: "u" }, "client certificate"],
  [{ preset: "azure-iot-hub", passwordEnv: "P" }],
  [{ preset: "azure-iot-hub" }, "connection string"],
  [{ passwordEnv: "P" }, "username"],
])("%j has the problem %s", (given, ...problem) => {
  const problems: string[] = [];
  checkForward({ url, ...given }, (_, message) => problems.push(message));
  expect(problems).toEqual(problem.map((part = "") => expect.stringContaining(part)));
});
