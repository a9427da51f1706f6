// @needs mosquitto
/** Every reading reaches mosquitto once, although the forwarder is killed and disconnected. */
import { describe } from "vitest";
import { startMosquitto } from "../support/mqtt/brokers.ts";
import { exactlyOnceSuite } from "../support/uplink/exactly-once-suite.ts";

describe("forwarding to mosquitto", () => exactlyOnceSuite(startMosquitto));
describe("forwarding to mosquitto at its defaults", () =>
  exactlyOnceSuite(() => startMosquitto({ settings: { max_inflight_messages: undefined } })));
