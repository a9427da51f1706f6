/** An instance of an HTTP service with a health route, which fails, hangs or stops when it is told to. */
import { once } from "node:events";
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import { setImmediate, setTimeout as sleep } from "node:timers/promises";
import { freePort } from "../../host/io/free-ports.ts";

const WORK_MS = 20;

/** The status for the health route, and the one for all other paths. An error is answered at once. */
type Behaviour = Readonly<Record<"work" | "health", number | "hang">>;

const HEALTHY: Behaviour = { work: 200, health: 200 };

export class FaultyInstance {
  readonly port: number;
  /** The path of each POST that has arrived. */
  readonly posts: string[] = [];
  readonly #server: Server = createServer((request, response) => void this.#answer(request, response));
  #behaviour = HEALTHY;

  private constructor(port: number) {
    this.port = port;
  }

  static async open(): Promise<FaultyInstance> {
    const instance = new FaultyInstance(await freePort());
    await instance.start();
    return instance;
  }

  async start(): Promise<void> {
    await once(this.#server.listen(this.port, "127.0.0.1"), "listening");
  }

  /** Stops as Node.js does: it closes idle connections at once, and finishes its requests. */
  async stop(): Promise<void> {
    // A handler of SIGTERM also runs after the requests that have arrived were read.
    await setImmediate();
    await once(this.#server.close(), "close");
  }

  /** Cuts all requests. */
  async kill(): Promise<void> {
    if (!this.#server.listening) return;
    const stopped = once(this.#server.close(), "close");
    this.#server.closeAllConnections();
    await stopped;
  }

  async behave(behaviour: Behaviour, forMs: number): Promise<void> {
    this.#behaviour = behaviour;
    await sleep(forMs);
    this.#behaviour = HEALTHY;
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { method, url = "" } = request.resume();
    if (method === "POST") this.posts.push(url);
    const isProbe = url === "/healthz";
    const status = this.#behaviour[isProbe ? "health" : "work"];
    if (status === "hang") return;
    if (status === 200 && !isProbe) await sleep(WORK_MS);
    if (!this.#server.listening) response.setHeader("connection", "close");
    response.writeHead(status, { "content-length": 0 }).end();
  }
}
