/** A virtual board that takes releases, on a real broker and in real time. */
import { randomInt } from "node:crypto";
import { connectAsync } from "mqtt";
import { RECORD } from "../../../boards/definitions/boot-record.ts";
import { VirtualBoard } from "../../../boards/simulators/virtual/board.ts";
import { VirtualSlots } from "../../../boards/simulators/virtual/slots.ts";
import { systemClock } from "../../../host/io/clock.ts";
import { builtApp, systemModule } from "../boards/board-rig.ts";
import { APP, KEY } from "../updates/releases.ts";

const TRAPS = 0.4;

/** `isBad` says whether a release in the second slot crashes. */
export async function addBoard(
  stack: AsyncDisposableStack,
  site: string,
  port: number,
  { id = "lamp", app = APP, isBad = (): boolean => false },
): Promise<void> {
  const { manifest, capabilities, wasm } = await builtApp(app);
  const client = stack.adopt(await connectAsync(`mqtt://127.0.0.1:${port}`, { clientId: id }), (one) =>
    one.endAsync(true),
  );
  const slots = new VirtualSlots({ key: KEY.publicKey });
  const board = new VirtualBoard({
    id,
    slots,
    clock: systemClock(),
    random: () => randomInt(2 ** 32),
    link: {
      kind: "message",
      send: (bytes) => client.publish(`tardi/${site}/${id}/up`, Buffer.from(bytes), { qos: 1 }).connected,
    },
    system: await systemModule(),
    image: { ...manifest, capabilities, app: new WebAssembly.Module(wasm) },
    analog: () => (isBad() && slots.record[RECORD.active] === 1 ? TRAPS : 0),
  });
  await client
    .on("message", (_topic, payload) => board.receive(payload))
    .subscribeAsync(`tardi/${site}/${id}/down`);
  board.powerOn();
  board.setLink(true);
  stack.defer(() => board.powerCut());
}
