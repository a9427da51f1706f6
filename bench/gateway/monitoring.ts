/** Servers around a gateway that count its bytes: an OTLP receiver, and a tap before one of its ports. */
import { once } from "node:events";
import { createServer as createHttpServer } from "node:http";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";

export interface Counted {
  readonly port: number;
  /** Of TCP's payload, both ways. */
  bytes(): number;
  close(): void;
}

/** Takes every request and keeps none. */
export function openOtlpSink(): Promise<Counted> {
  return counted(createHttpServer((request, response) => request.resume().on("end", () => response.end())));
}

export function openTap(port: number): Promise<Counted> {
  return counted(
    createServer({ noDelay: true }, (client) => {
      const target = connect({ port, host: "127.0.0.1", noDelay: true });
      client.pipe(target).pipe(client);
      target.on("error", () => client.destroy());
      client.on("error", () => target.destroy());
    }),
  );
}

async function counted(server: Server): Promise<Counted> {
  const sockets: Socket[] = [];
  server.on("connection", (socket) => sockets.push(socket));
  await once(server.listen({ port: 0, host: "127.0.0.1", backlog: 2048 }), "listening");
  return {
    port: (server.address() as AddressInfo).port,
    bytes: () => sockets.reduce((sum, socket) => sum + socket.bytesRead + socket.bytesWritten, 0),
    close: () => {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}
