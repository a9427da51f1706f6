/** How to connect a device, and the devices that publish on the broker but are not read yet. */

import { useState } from "preact/hooks";
import type { Discovery } from "../../../api/admin/schemas.ts";
import type { Family } from "../../../model/family-names.ts";
import { useAction } from "../../action.ts";
import { useAnswer } from "../../answer.ts";
import { Failure } from "../../components/fields.tsx";
import { counted, dateTimeText } from "../../format.ts";
import { ApiError, ask, useStore } from "../../store.ts";

const NAMES: Readonly<Record<Family, string>> = {
  tasmota: "Tasmota",
  shelly: "Shelly",
  esphome: "ESPHome",
  zigbee2mqtt: "Zigbee2MQTT",
  homie: "Homie",
  rtl433: "rtl_433",
  ttn: "The Things Stack",
  chirpstack: "ChirpStack",
  influx: "InfluxDB clients",
  homeassistant: "Home Assistant discovery",
};

export function Connect() {
  const { answer, failure } = useAnswer<Discovery>("api/discovery", { againMs: 2000 });
  return (
    <>
      <Failure text={failure} />
      {answer && (
        <div class="columns">
          <Steps {...answer} />
          <Families {...answer} />
          {answer.refused.length > 0 && <Refused {...answer} />}
        </div>
      )}
    </>
  );
}

function Steps({ broker, listeners }: Discovery) {
  const { session } = useStore();
  const host = /^(0\.0\.0\.0|::)$/.test(broker?.host ?? "") ? location.hostname : broker?.host;
  const forDevices = listeners.filter(({ allow }) => allow.includes("devices"));
  const plain = forDevices.find(({ hasTls, protocol }) => !hasTls && protocol === "mqtt");
  const http = forDevices.find(({ protocol }) => protocol === "http");
  const access = "#/setup?part=access";
  return (
    <section class="panel" aria-labelledby="connect">
      <h2 id="connect">Connect a device</h2>
      <ol class="steps">
        {!session?.authentication && (
          <li>
            <a href={access}>Create the first admin</a>. Until then, everybody on this machine is an admin.
          </li>
        )}
        {/^(127\.|localhost$|::1$)/.test(broker?.host ?? "") && (
          <li>
            The broker accepts connections only from this machine. For devices on your network,{" "}
            <a href="#/settings">set</a> <code>mqtt.host</code> to <code>0.0.0.0</code>, together with{" "}
            <code>mqtt.tls</code>.
          </li>
        )}
        {broker && (
          <li>
            <a href={access}>Create a password</a> for the device.
          </li>
        )}
        <li>
          {broker ? (
            <>
              In the device's MQTT settings, enter that log-in, the host <code>{host}</code> and the port{" "}
              <code>{broker.port}</code>
              {broker.hasTls && ", with TLS"}.
              {plain && ` Another vendor's device that has no TLS can use the port ${plain.port}.`}
              {http && ` The port ${http.port} takes readings by ${http.hasTls ? "HTTPS" : "HTTP"}.`}
            </>
          ) : (
            "Connect the device to the external broker that this gateway uses."
          )}
        </li>
        <li>
          A Tardigrade board appears by itself. For another vendor's device, let the gateway read its family.
        </li>
      </ol>
      <p class="quiet">
        To try the dashboard with simulated boards, run <code>tardi start</code> in place of this gateway.
      </p>
    </section>
  );
}

function Refused({ refused }: Discovery) {
  return (
    <section class="panel" aria-labelledby="refused">
      <h2 id="refused">Clients that were turned away</h2>
      <ul class="rows">
        {refused.map(({ address, port, name, clientId, reason, cause, advice, count, lastMs }) => (
          <li key={`${address} ${port} ${reason} ${name}`}>
            <span class="grow">
              <strong>
                {name || "A client"} at {address}:
              </strong>{" "}
              {cause}{" "}
              {advice.split("`").map((part, at) => (at % 2 === 0 ? part : <code key={part}>{part}</code>))}
              <small>
                {counted(count, "attempt")} on port {port}, last at {dateTimeText(lastMs)}
                {clientId && `, with the client id ${clientId}`}
              </small>
            </span>
          </li>
        ))}
      </ul>
    </section>
  );
}

function Families({ broker, families }: Discovery) {
  const { run, failure } = useAction();
  const [added, setAdded] = useState<Family>();
  const add = async (family: Family): Promise<void> => {
    // The restart may cut the response off. The list then shows whether the change was made.
    await ask("api/config/families", { method: "POST", body: { family } }).catch((error: unknown) => {
      if (!(error instanceof ApiError && error.code === "GATEWAY_UNREACHABLE")) throw error;
    });
    setAdded(family);
  };
  return (
    <section class="panel" aria-labelledby="families">
      <h2 id="families">Other vendors' devices</h2>
      <p class="quiet">
        {broker && "A device is listed here when it next publishes. "}To read a family, the gateway restarts,
        and users log in again.
      </p>
      <ul class="rows">
        {families.map(({ family, isRead, unread }) => (
          <li key={family}>
            <span class="grow">
              <strong>{NAMES[family]}</strong>
              {unread.length > 0 && <small>Found: {unread.join(", ")}</small>}
            </span>
            {isRead ? (
              <span class="pill good">being read</span>
            ) : (
              <button
                type="button"
                class={unread.length > 0 ? "primary" : ""}
                aria-label={`Read ${NAMES[family]}`}
                onClick={() => run(() => add(family))}
              >
                Read
              </button>
            )}
          </li>
        ))}
      </ul>
      <p role="status" class="status">
        {families.some(({ family, isRead }) => family === added && !isRead) &&
          "Waiting for the gateway to restart …"}
      </p>
      <Failure text={failure} />
    </section>
  );
}
