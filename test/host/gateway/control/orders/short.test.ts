/** The orders of events that have started a pump, or have left one running. test/support/orders explains them. */
import { test } from "vitest";
import { expectOrdersToPass } from "../../../../support/orders/expect-orders.ts";
import { storyOf } from "../../../../support/orders/orders.ts";

test.each([
  ["a bridge's old cache starts no pump", "zigbee external wet bridge-crash"],
  ["a late message starts no pump", "tasmota embedded wet late"],
  ["a pump stays off that a person has stopped unseen", "tasmota embedded gateway-stop press"],
  ["a person is told when a leak may have been missed", "zigbee embedded gateway-stop wet"],
  ["a restart loses no discovered device and no reading", "discovered external gateway-stop"],
  ["a sensor that dies while the gateway is down stops its pump", "board embedded gateway-stop sensor-crash"],
  ["an impossible reading starts no heater", "plc embedded impossible"],
  ["a new probe stands in for no other", "plc embedded new-probe"],
  ["a busy PLC does not keep a pump running against its interlock", "plc embedded busy cold"],
  ["a crash leaves no door unlocked", "plc embedded crash-in-wait"],
])("%s: %s", (_, order) => expectOrdersToPass([storyOf(order)]));
