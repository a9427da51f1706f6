/** Real firmware on a virtual board, at the broker of a gateway's world. */
import { VirtualBoard } from "../../../boards/simulators/virtual/board.ts";
import { builtApp, systemModule } from "../boards/board-rig.ts";
import { type GatewayWorld, SITE } from "../gateway/gateway-world.ts";

export async function brokerBoard(world: GatewayWorld, id: string, app: string): Promise<VirtualBoard> {
  const built = await builtApp(app);
  const client = world.broker.connect({ clientId: id });
  const board = new VirtualBoard({
    id,
    system: await systemModule(),
    image: {
      app: await WebAssembly.compile(built.wasm),
      name: built.manifest.name,
      version: built.manifest.version,
      capabilities: built.capabilities,
    },
    clock: world.clock,
    random: () => world.random.u32(),
    link: {
      kind: "message",
      send: (bytes) => {
        client.publish(`tardi/${SITE}/${id}/up`, bytes, { qos: 1 });
        return true;
      },
    },
  });
  await client.subscribe(`tardi/${SITE}/${id}/down`, ({ payload }) => board.receive(payload));
  board.powerOn();
  board.setLink(true);
  await world.clock.advance(10);
  return board;
}
