/** Sends wrong requests to HTTP routes. None may get the status 500. */
import { request } from "node:http";
import { gzipSync } from "node:zlib";
import { expect } from "vitest";
import type { Mutator, Schema } from "./mutator.ts";
import { sendAndEnd, times } from "./servers.ts";

export interface Route {
  readonly method: string;
  /** It has `{name}` for each parameter. */
  readonly path: string;
  /** Another server answers, and its wrong response rightly fails this one request. */
  readonly isPassedOn?: boolean;
  readonly query: Schema;
  readonly body?: Schema | undefined;
}

interface Described {
  readonly parameters?: readonly { name: string; in: string; required?: boolean; schema: Schema }[];
  readonly requestBody?: { content: Record<string, { schema: Schema }> };
}

export function routesOf({ paths }: { paths: Record<string, Record<string, Described>> }): Route[] {
  return Object.entries(paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, { parameters = [], requestBody }]) => {
      const own = parameters.filter((one) => one.in === "query");
      const properties = Object.fromEntries(own.map(({ name, schema }) => [name, schema]));
      const required = own.filter((one) => one.required).map(({ name }) => name);
      return {
        method: method.toUpperCase(),
        path,
        query: { type: "object", properties, required },
        body: Object.values(requestBody?.content ?? {})[0]?.schema,
      };
    }),
  );
}

/** Sends damaged readings to an HTTP listener. `login` is a query. */
export function readingsEntrance(port: number, login: string) {
  const lines = Buffer.from('m\\ 1,a=b x=1.5,n=2i,s="a \\"b",t=T 1700000000\n# note\nm value=-1e3\n');
  const send = async (mutator: Mutator): Promise<number> => {
    const [path, body, headers] = mutator.pick<[string, Uint8Array, Record<string, string>]>([
      ["/write?db=a&precision=s", mutator.bytes(lines), {}],
      ["/api/v2/write?bucket=a&precision=s", mutator.bytes(gzipSync(lines)), { "content-encoding": "gzip" }],
      ["/publish/raw/hub?", mutator.json({ id: "a", k: "b", v: 1 }), {}],
      [
        "/publish/raw/hub?",
        mutator.bytes(Buffer.from("id=a&k=%C3%A4&v=1")),
        { "content-type": "application/x-www-form-urlencoded" },
      ],
    ]);
    const head = `POST ${path}&${login} HTTP/1.1\r\nHost: a\r\nContent-Length: ${body.length}\r\n\r\n`;
    // A damaged password would soon lock the log-in out.
    const damaged = mutator.bytes(Buffer.from(head.replace(login, "u=a&p=b")));
    await sendAndEnd(port, [
      mutator.random.chance(0.5) ? damaged : Buffer.from(head),
      Buffer.from(body.subarray(1)),
    ]);
    const response = await fetch(`http://127.0.0.1:${port}${path}&${login}`, {
      method: "POST",
      headers,
      body: Buffer.from(body),
    });
    expect.soft([200, 204, 400, 403, 413, 422], await response.text()).toContain(response.status);
    return response.status;
  };
  return async (mutator: Mutator): Promise<number> =>
    (await Promise.all(times(40, () => send(mutator)))).length;
}

export function httpEntrance(port: number, token: string, routes: readonly Route[]) {
  const headers = {
    host: `127.0.0.1:${port}`,
    authorization: `Bearer ${token}`,
    "content-type": "application/json",
  };
  const send = (mutator: Mutator): Promise<unknown> => {
    const { method, path: pattern, query, body: schema, isPassedOn } = mutator.pick(routes);
    const odd = (usual: unknown) =>
      encodeURIComponent((mutator.random.chance(0.15) ? mutator.text() : String(usual)).toWellFormed());
    const fields = Object.entries(mutator.generated(query) as object).map(
      ([key, value]) => `${key}=${odd(value)}`,
    );
    const path = `${pattern.replace(/\{\w+\}/g, () => odd("fuzz"))}?${fields.join("&")}`;
    const body = schema ? mutator.json(mutator.generated(schema)) : Buffer.alloc(0);
    if (mutator.random.chance(0.15)) {
      const lines = Object.entries({
        ...headers,
        cookie: "a=b",
        origin: `http://${headers.host}`,
        "content-length": body.length,
      }).map((pair) => pair.join(": "));
      return sendAndEnd(port, [
        mutator.bytes(Buffer.from([`${method} ${path} HTTP/1.1`, ...lines, "", ""].join("\r\n"))),
        body,
      ]).then(() => undefined);
    }
    return new Promise((resolve) => {
      // A command may wait long for its device, and an event stream never ends.
      const sent = request({ host: "127.0.0.1", port, method, path, headers, timeout: 300 }, (response) => {
        if (response.headers["content-type"]?.includes("event-stream")) sent.destroy();
        resolve(
          response.resume().statusCode === 500 && !isPassedOn
            ? `${method} ${path.slice(0, 300)} ${body.subarray(0, 300)}`
            : undefined,
        );
      });
      sent
        .on("timeout", () => sent.destroy())
        .on("error", () => resolve(undefined))
        .end(body);
    });
  };
  return async (mutator: Mutator): Promise<number> => {
    for (let batch = 0; batch < 4; batch += 1)
      expect.soft((await Promise.all(times(25, () => send(mutator)))).filter(Boolean)).toEqual([]);
    return 100;
  };
}
