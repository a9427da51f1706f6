/** A command to a third-party device needs more rights than its reports do, and goes into the audit log. */
import { expect, test } from "vitest";
import { commandTopics } from "../../../host/access/command-topics.ts";

const isCommand = commandTopics(["gate/+/open"]);

test.each([
  "cmnd/plug/POWER",
  "tasmota/plug/CMND/POWER",
  "shellies/plug/relay/0/command",
  "zigbee2mqtt/lamp/set",
  "zigbee2mqtt/lamp/set/state",
  "shelly/rpc",
  "zigbee2mqtt/bridge/request/permit_join",
  "gate/north/open",
])("%s is a command", (topic) => {
  expect(isCommand(topic)).toBe(true);
});

test.each([
  "stat/plug/POWER",
  "zigbee2mqtt/sunset",
  "zigbee2mqtt/bridge/response/permit_join",
  "shelly/events/rpc",
  "tardigrade-set/rpc",
  "gate/north/state",
])("%s is no command", (topic) => {
  expect(isCommand(topic)).toBe(false);
});
