// @needs socat
/**
 * Native firmware at a real serial port: the emulated Pico at the pace of the clock, its UART on one
 * pseudo-terminal, at the other a gateway as `tardi gateway run` puts it together. Killing socat is the
 * pulled cable.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { PicoBoard } from "../../boards/simulators/pico/board.ts";
import { RealTimePico } from "../../boards/simulators/pico/real-time.ts";
import { flashOf } from "../../boards/toolchain/image/uf2.ts";
import { systemClock } from "../../host/io/clock.ts";
import { systemSerial } from "../../host/io/devices/serial.ts";
import type { ByteStream } from "../../host/io/seams.ts";
import { UartSniffer } from "../../host/simulation/tools/live-boards/uart-sniffer.ts";
import { countLog } from "../../host/simulation/workloads/demo/count-log.ts";
import { FakeDrive } from "../support/boards/fake-drive.ts";
import { nativeBuild, PICO } from "../support/boards/pico-target.ts";
import { serialGateway } from "../support/gateway/serial-gateway.ts";
import { PtyPair } from "../support/pty-pair.ts";
import { until } from "../support/until.ts";
import { watchedCommand } from "../support/watched-command.ts";

const DEVICE = "pico-01";

test("the cable of an emulated Pico is pulled: nothing is lost, nothing stored twice", async () => {
  const folder = mkdtempSync(join(tmpdir(), "tardigrade-pico-pty-"));
  const pair = new PtyPair();
  await pair.plug();
  const running = await serialGateway(folder, pair.host, DEVICE);
  const sniffer = new UartSniffer();
  let stream: ByteStream | undefined;
  const pico = new RealTimePico(
    new PicoBoard({
      flash: flashOf(PICO, await nativeBuild("test/fixtures/apps/sdk-examples/greenhouse/app.ts")),
      analog: (channel, uptimeUs) => ((channel + 1) * 0.3 + (uptimeUs % 7_000_000) / 1e8) % 1,
      onUart: (uart, bytes) => {
        if (uart !== 0) return;
        sniffer.up(bytes);
        stream?.write(bytes);
      },
    }),
    systemClock(),
  );
  const attach = async (): Promise<void> => {
    const opened = await systemSerial().open(pair.board, { baudRate: 115_200 });
    opened.onData((bytes) => {
      sniffer.down(bytes);
      pico.receiveUart(0, bytes);
    });
    opened.onClose(() => {
      if (stream === opened) stream = undefined;
    });
    stream = opened;
  };
  try {
    await attach();
    pico.powerOn();
    const { gateway } = running;
    const readings = () => gateway.device(DEVICE)?.counts.readings ?? 0;
    await until("readings are stored", () => readings() >= 6);
    await pair.unplug();
    await until("the gateway sees it", () => gateway.device(DEVICE)?.state === "offline");
    const before = readings();
    await pair.plug();
    await attach();
    await until("the Pico is heard again", () => readings() > before);
    const answer = await gateway.command(DEVICE, { name: "water", args: { seconds: 2 } });
    expect(answer).toMatchObject({ state: "acked", result: 2 });
    await until("all that it said is acknowledged", () => sniffer.isOpen && sniffer.held === 0);
    pico.freeze();
    expect(gateway.device(DEVICE)).toMatchObject({ board: "pico" });
    await running.close();
    const log = await countLog(join(folder, "data"));
    expect(log).toMatchObject({ stored: sniffer.produced, duplicated: 0, dropped: 0 });
    expect(sniffer.produced).toBeGreaterThan(6);
  } finally {
    pico.freeze();
    stream?.close();
    await pair.close();
    rmSync(folder, { recursive: true, force: true });
  }
});

test("tardi run copies an app to the drive, and shows what the board then says at its port", async () => {
  const folder = mkdtempSync(join(tmpdir(), "tardigrade-run-"));
  const pair = new PtyPair();
  onTestFinished(() => pair.close().finally(() => rmSync(folder, { recursive: true })));
  await pair.plug();
  const drive = new FakeDrive(join(folder, "RPI-RP2"));
  const run = watchedCommand([
    "run",
    "blink",
    "--board",
    "pico",
    "--drive",
    drive.folder,
    "--port",
    pair.host,
  ]);
  await run.says("RPI-RP2: ");
  const flash = drive.take(new Uint8Array(PICO.flash.bytes).fill(0xff))?.flash as Uint8Array;
  const stream = await systemSerial().open(pair.board, { baudRate: 115_200 });
  const board = new PicoBoard({ flash, onUart: (uart, bytes) => uart === 0 && stream.write(bytes) });
  const pico = new RealTimePico(board, systemClock());
  stream.onData((bytes) => pico.receiveUart(0, bytes));
  try {
    pico.powerOn();
    await run.says("blink on pin 25");
    expect(await run.interrupt()).toBe(0);
  } finally {
    pico.freeze();
    stream.close();
  }
});
