// @module-tag long
/** Each order of events that has failed for a reason of its own. The folder every/ plays the others. */
import { test } from "vitest";
import { expectOrdersToPass } from "../../../../support/orders/expect-orders.ts";
import { storyOf } from "../../../../support/orders/orders.ts";

test.each([
  ["a bridge's old cache is no reading", "zigbee embedded bridge-crash"],
  ["a bridge's old cache starts no pump", "zigbee-ha embedded wet bridge-crash"],
  ["a leak during the broker's restart is told", "zigbee external broker-stop wet"],
  ["a leak during the bridge's restart is told", "zigbee-ha external bridge-stop wet bridge-return"],
  ["a bridge that stays dead after a restart is told", "zigbee external bridge-crash gateway-crash wet"],
  ["a press during the broker's restart stands", "tasmota external broker-stop press"],
  ["a press during the bridge's restart stands", "zigbee embedded bridge-stop press"],
  ["a restored gateway reads a discovered device", "discovered embedded restore"],
  ["a crash loses no reading of a discovered device", "discovered embedded gateway-crash"],
  ["a cache that an earlier process has asked for is no reading", "zigbee-ha embedded settings settings"],
  [
    "a cache that Home Assistant has asked for in a gap is no reading",
    "zigbee-ha external gateway-stop late",
  ],
  ["the gateway starts with a full disk", "zigbee embedded gateway-stop full-disk"],
  ["the same holds with an external broker", "zigbee external gateway-crash full-disk"],
  ["readings that wait for room are counted at a stop", "tasmota embedded full-disk gateway-stop"],
  ["readings that wait for room are counted after a crash", "zigbee-ha external full-disk gateway-crash"],
  ["an offline sensor that might be asleep is told", "discovered embedded bridge-stop wet"],
  ["a discovered bridge's cache confirms no sensor", "discovered embedded bridge-stop wet bridge-return"],
  ["a discovered bridge's cache hides no power cut", "discovered external bridge-crash load-restart"],
  [
    "a cache is no reading although the bridge's settings are lost",
    "zigbee-ha external broker-crash gateway-stop",
  ],
  ["an interlock hides no press that came before it", "tasmota embedded gateway-stop press wet"],
  ["a power cut is evidence only once", "tasmota embedded load-restart gateway-stop press"],
  ["a report just before the cache does not stand for it", "zigbee-ha embedded load-restart wet restore:100"],
  ["a full disk hides no bridge that is away", "zigbee-ha embedded bridge-stop full-disk wet"],
  [
    "a second outage does not put off the alert about the first",
    "zigbee external bridge-crash load-restart broker-crash",
  ],
  [
    "new settings do not put off the alert about a bridge",
    "zigbee-ha embedded bridge-stop load-restart settings",
  ],
  ["a board's older report starts no pump", "board embedded wet dry wet late"],
  ["a start's own connection explains no offline bridge", "zigbee external gateway-stop bridge-stop wet"],
  ["a past outage explains no dead bridge", "zigbee external broker-crash bridge-crash wet"],
  [
    "a load that returns during a full disk is online",
    "tasmota external full-disk gateway-stop load-restart",
  ],
  [
    "a new count of unstored messages hides no old one",
    "discovered external full-disk gateway-stop broker-stop",
  ],
  ["a board's delayed hello stores no reading again", "board embedded restore wet late"],
  [
    "a board that the interlock has not reached is stopped at its return",
    "board embedded restore wet load-restart",
  ],
  ["a power cut from before a restore is no evidence", "tasmota embedded load-restart press restore"],
  ["an interlock hides no press of a load that does not answer", "discovered external broker-stop press wet"],
  ["neither does a short interlock", "discovered external broker-stop press wet broker-return:9 dry"],
  ["a backup's retained message hides no press", "discovered embedded press restore wet"],
  [
    "a node that returns before the broker stores nothing twice",
    "discovered external three-nodes wet:7 gateway-stop:100 broker-stop",
  ],
  ["a new sensor's last will stops its pump", "tasmota embedded sensor-crash"],
  ["a board that dies without a last will stops its pump", "board external broker-crash sensor-crash"],
  ["a full disk hides no dead sensor", "tasmota embedded sensor-crash full-disk"],
  ["a dead broker stops the loads of a PLC", "plc external gateway-stop new-probe broker-crash"],
  ["a door that a run has unlocked since the backup is told", "plc embedded crash-in-wait restore"],
  ["an unknown value releases no decision of a backup", "plc embedded cold restore new-probe"],
  ["a restart does not put off an off that a busy PLC has refused", "plc external impossible busy settings"],
  ["a retained last will confirms no state", "tasmota embedded sensor-crash settings wet"],
  ["a sensor's restart is not taken for its sleep", "tasmota external sensor-restart sensor-crash wet"],
  ["neither is an outage of its broker", "discovered external broker-stop sensor-crash wet"],
  ["a switch that has died without a last will stops its pump", "tasmota external broker-crash sensor-crash"],
])("%s: %s", (_, order) => expectOrdersToPass([storyOf(order)]));
