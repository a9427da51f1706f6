/**
 * Azure IoT Hub, at which the site is one device. The hub has one topic for all messages, with properties
 * behind it, and requests are direct methods
 * (https://learn.microsoft.com/azure/iot/iot-mqtt-connect-to-iot-hub).
 */
import { nativeFormat, type UplinkFormat } from "../../../gateway/services/forwarding/format.ts";

const METHOD = /^\$iothub\/methods\/POST\/([^/]+)\/\?\$rid=([^&/+#]+)/;

export function iotHubFormat(site: string, deviceId: string): UplinkFormat {
  // The content type and encoding let the hub's routing read the body.
  const events = `devices/${deviceId}/messages/events/$.ct=application%2Fjson&$.ce=utf-8&site=${site}`;
  return {
    ...nativeFormat(site, "", ({ type }) => `${events}&type=${type}`),
    requests: {
      filter: "$iothub/methods/POST/#",
      hasOneResponse: true,
      read: (topic, payload) => {
        const [, method, requestId] = METHOD.exec(topic) ?? [];
        if (method === undefined) return undefined;
        // A method that is called without a payload has the JSON value null.
        const isNull = new TextDecoder().decode(payload.subarray(0, 5)) === "null";
        return {
          verb: method.replace(".", "/"),
          payload: isNull ? new Uint8Array(0) : payload,
          responseTopic: (isError) => `$iothub/methods/res/${isError ? 400 : 200}/?$rid=${requestId}`,
        };
      },
    },
  };
}
