/** Every reading reaches a real broker once. peers/forwarder-mosquitto.test.ts repeats this on mosquitto. */
import { describe } from "vitest";
import { startAedes } from "../../../../support/mqtt/brokers.ts";
import { exactlyOnceSuite } from "../../../../support/uplink/exactly-once-suite.ts";

describe("forwarding to aedes", () => exactlyOnceSuite(startAedes));
