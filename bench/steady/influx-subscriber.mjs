/** The small program that a user would put between mosquitto and InfluxDB. It writes once a second. */
import { request } from "node:http";
import { connectAsync } from "mqtt";

const [brokerPort, influxPort] = process.argv.slice(2);
const client = await connectAsync(`mqtt://127.0.0.1:${brokerPort}`);
let lines = [];

client.on("message", (topic, payload) => {
  const fields = Object.entries(JSON.parse(payload.toString())).map(([name, value]) => `${name}=${value}`);
  lines.push(`readings,device=${topic} ${fields.join(",")} ${Date.now()}`);
});
await client.subscribeAsync("+/+", { qos: 1 });

setInterval(() => {
  if (lines.length === 0) return;
  const url = `http://127.0.0.1:${influxPort}/write?db=bench&precision=ms`;
  request(url, { method: "POST" }, (response) => response.resume()).end(lines.join("\n"));
  lines = [];
}, 1000);
process.stdout.write('{"type":"ready"}\n');
