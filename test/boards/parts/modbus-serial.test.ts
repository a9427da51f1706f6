/** The client of the package modbus-serial works with the simulated parts that speak Modbus RTU. */
import { EventEmitter } from "node:events";
import { createRequire } from "node:module";
import { expect, test } from "vitest";
import { ModbusDevice, type Part, Pzem004t, SerialDevice } from "../../../host/exports/testing.ts";
import { PartBench } from "../../support/boards/part-bench.ts";

const Client = createRequire(import.meta.url)("modbus-serial");

function clientOf(part: Part) {
  const host = new SerialDevice({ tx: 1, rx: 0, baud: 9600 });
  const bench = new PartBench(part, host);
  const port = new EventEmitter();
  const write = (request: Buffer): void => {
    host.send(request);
    bench.wait(200_000);
    queueMicrotask(() => port.emit("data", Buffer.from(host.received.splice(0))));
  };
  const client = new Client(Object.assign(port, { isOpen: true, open: (done: () => void) => done(), write }));
  client.open(() => {});
  return client;
}

test("it writes and reads a Modbus device, and understands its exception", async () => {
  const part = new ModbusDevice({ tx: 0, rx: 1, baud: 9600 });
  part.holdings.set(5, 0).set(6, 0);
  part.coils.set(2, false);
  const client = clientOf(part);
  await client.writeRegisters(5, [1, 258]);
  await client.writeRegister(5, 9);
  await client.writeCoil(2, true);
  expect([(await client.readHoldingRegisters(5, 2)).data, part.coils.get(2)]).toEqual([[9, 258], true]);
  await expect(client.readInputRegisters(0, 1)).rejects.toMatchObject({ modbusCode: 2 });
});

test("it reads a PZEM-004T", async () => {
  const client = clientOf(Object.assign(new Pzem004t({ tx: 0, rx: 1 }), { volts: 220, watts: 220 }));
  expect((await client.readInputRegisters(0, 10)).data).toEqual([2200, 1000, 0, 2200, 0, 0, 0, 500, 100, 0]);
});
