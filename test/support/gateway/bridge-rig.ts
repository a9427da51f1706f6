/** The bridge topics on a real broker on 127.0.0.1, over a service of the test's. */

import { ANONYMOUS } from "../../../host/access/principal.ts";
import { type EmbeddedBroker, openEmbeddedBroker } from "../../../host/broker/embedded-broker.ts";
import { OPERATIONS } from "../../../host/gateway/assembly/operation-table.ts";
import { ErrorMonitor } from "../../../host/gateway/data/errors/error-monitor.ts";
import { OwnershipGate } from "../../../host/gateway/data/storing/ownership-gate.ts";
import { Dispatcher } from "../../../host/gateway/feature-api/dispatcher.ts";
import { Bridge } from "../../../host/gateway/services/bridge/bridge.ts";
import { systemClock } from "../../../host/io/clock.ts";
import type { GatewayService } from "../../../host/model/service/service.ts";
import { topicRules } from "../../../host/server/access/acl.ts";
import { quietLogger, RecordingMeter } from "../quiet.ts";

const SITE = "home";

export interface BridgeRig extends AsyncDisposable {
  readonly broker: EmbeddedBroker;
  readonly monitor: ErrorMonitor;
  /** For a client. */
  readonly reach: { readonly url: string; readonly site: string };
}

export async function bridgeRig(queries: GatewayService): Promise<BridgeRig> {
  const options = { meter: new RecordingMeter(), logger: quietLogger };
  const broker = await openEmbeddedBroker({
    ...options,
    port: 0,
    rules: topicRules(SITE),
    authenticate: () => ANONYMOUS,
  });
  const clock = systemClock();
  const monitor = new ErrorMonitor({ ...options, clock });
  const bridge = new Bridge({
    site: SITE,
    clock,
    broker,
    queries,
    operations: new Dispatcher({ service: queries, clock }),
    monitor,
    table: OPERATIONS,
    ownership: new OwnershipGate(),
  });
  await broker.subscribe(`tardi/${SITE}/bridge/request/#`, (delivery) => bridge.request(delivery));
  return {
    broker,
    monitor,
    reach: { url: `mqtt://127.0.0.1:${broker.port}`, site: SITE },
    [Symbol.asyncDispose]: async () => {
      monitor.close();
      await broker.close();
    },
  };
}
