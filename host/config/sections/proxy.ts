/** The key `proxy` of tardigrade.yaml. */
import { type Static, Type } from "typebox";
import { closed, oneOf, serverTls, Tls, text, whole } from "../../io/yaml/schema-parts.ts";

const name = (description: string) => text(description, { pattern: "^[a-z0-9][a-z0-9-]{0,30}$" });
const flag = (description: string) => Type.Boolean({ default: false, description });
const ms = (description: string, value: number) =>
  whole(description, { minimum: 1, maximum: 3_600_000, default: value });
const perSecond = (description: string) =>
  Type.Optional(whole(description, { minimum: 1, maximum: 1_000_000 }));
const percent = (description: string, more: { default?: number } = {}) =>
  Type.Number({ minimum: 0, maximum: 100, ...more, description });
const header = (description: string) =>
  Type.Optional(
    Type.Object(
      {
        name: text("Name of the header", { pattern: "^[A-Za-z0-9_-]+$" }),
        value: text("Exact value of the header"),
      },
      { ...closed, description },
    ),
  );

const Service = Type.Object(
  {
    name: name("Name by which routes refer to the service"),
    urls: Type.Array(
      text("URL without a path, such as http://10.0.0.9:8080", { pattern: "^https?://[^\\s/?#@]+/?$" }),
      {
        maxItems: 32,
        default: [],
        description:
          "URLs of the service's instances, such as http://10.0.0.9:8080 (default: the instances that the site's nodes announce)",
      },
    ),
    announce: flag("Offer these URLs to the proxies on the site's other nodes; needs proxy.meshPort"),
    timeoutMs: ms("Milliseconds that each attempt waits for the response to begin", 10_000),
    idleMs: ms("Longest pause within a request or response body, in milliseconds", 60_000),
    attempts: whole(
      "Maximum attempts for a request that is safe to repeat; use 1 for a device on which GET has side effects",
      {
        minimum: 1,
        maximum: 5,
        default: 3,
      },
    ),
    concurrency: Type.Optional(
      whole("Maximum number of concurrent requests (default: 64)", { minimum: 1, maximum: 10_000 }),
    ),
    streams: Type.Optional(
      whole(
        "Maximum number of WebSockets and unfinished responses that are open besides the concurrent requests; " +
          "with 0 they count as requests (default: 1024, or 0 if you set concurrency)",
        { minimum: 0, maximum: 10_000 },
      ),
    ),
    queue: whole("Maximum number of queued requests; further requests get status 503", {
      minimum: 0,
      maximum: 10_000,
      default: 1024,
    }),
    queueMs: ms("Milliseconds that a request may wait in the queue before it gets status 503", 10_000),
    failures: whole(
      "Number of failed requests after which an instance is paused, if they come in a row or its peers fail far less",
      { minimum: 1, maximum: 1000, default: 5 },
    ),
    openMs: ms(
      "Milliseconds for which an instance stays paused if its requests fail but its probes pass",
      5000,
    ),
    healthPath: text(
      "Path that the proxy probes with GET. A status of 500 or above drains the instance, and any other status, including 404, passes",
      { default: "/healthz", pattern: "^/[!-~]*$" },
    ),
    perSecond: perSecond(
      "Maximum requests per second from all clients together; further requests get status 429",
    ),
    answerKbMax: Type.Optional(
      whole("Maximum response size in kilobytes; a longer response is cut off", {
        minimum: 1,
        maximum: 100_000_000,
      }),
    ),
  },
  closed,
);

const Canary = Type.Object(
  {
    service: name("Service that runs the new version"),
    percent: percent("Percentage of requests that go to the new version", { default: 10 }),
    users: Type.Array(text("Name of a user or token"), {
      maxItems: 256,
      default: [],
      description: "Users whose requests always go to the new version",
    }),
    header: header("Requests with this header always go to the new version"),
    errorPercent: percent(
      "Roll the canary back if its error rate exceeds the stable version's by this many percentage points",
      { default: 5 },
    ),
    promoteAfterMinutes: Type.Optional(
      whole(
        "Send all requests to the new version once it has served 100 requests and this many minutes without a rollback",
        { minimum: 1, maximum: 43_200 },
      ),
    ),
    slowerTimes: Type.Number({
      minimum: 1.1,
      maximum: 1000,
      default: 3,
      description:
        "A response is slow if it takes this many times the stable version's median time. The canary is " +
        "rolled back if its share of slow responses exceeds the stable version's by 25 percentage points",
    }),
  },
  {
    ...closed,
    description: "Send part of the traffic to a new version, and roll it back if it performs worse",
  },
);

const Route = Type.Object(
  {
    service: name("Service that receives the requests"),
    path: text("Path prefix to match, such as /camera; it may contain letters, digits and . _ ~ -", {
      default: "/",
      pattern: "^/$|^(?:/(?!\\.+(?:/|$))[\\w.~-]+)+/?$",
    }),
    host: Type.Optional(
      text("Host header to match, without the port", { pattern: "^[\\w-]+(?:\\.[\\w-]+)*$" }),
    ),
    header: header("Only requests with this header"),
    stripPath: flag("Remove the matched path prefix before passing the request to the service"),
    keepHost: flag("Send the caller's Host header to the service, in place of the host in the service's URL"),
    allowEncodedSlash: flag("Accept %2F in the part of the path that follows the prefix"),
    bufferKb: Type.Optional(
      whole(
        "Collect a chunked request body of up to this many kilobytes, and send it with a Content-Length; a longer one gets status 413",
        { minimum: 1, maximum: 16_384 },
      ),
    ),
    role: Type.Optional(
      oneOf(["none", "viewer", "operator", "admin"], {
        description:
          "Lowest role that may use the route; none allows requests without a token (default: viewer for reads, operator for the rest)",
      }),
    ),
    perSecond: perSecond(
      "Maximum requests per second from each user or address; further requests get status 429",
    ),
    split: Type.Array(
      Type.Object(
        {
          service: name("Service that receives a share of the requests"),
          percent: percent("Percentage of requests that go to this service"),
        },
        closed,
      ),
      {
        maxItems: 8,
        default: [],
        description:
          "Send percentages of the traffic to other services; the route's own service gets the rest",
      },
    ),
    mirror: Type.Optional(
      name("Service that gets a copy of each request, including writes; its responses are discarded"),
    ),
    canary: Type.Optional(Canary),
  },
  closed,
);

export const ProxySection = Type.Object(
  {
    host: text("Address that the proxy listens on; beyond loopback it needs proxy.tls, which may be false", {
      default: "127.0.0.1",
    }),
    port: whole("TCP port; 0 picks a free port", { minimum: 0, maximum: 65535, default: 8000 }),
    meshPort: Type.Optional(
      whole(
        "Port on which the site's other nodes reach announced services over mutual TLS; it listens on all addresses, unless the node has a loopback address",
        {
          minimum: 0,
          maximum: 65535,
        },
      ),
    ),
    meshHost: Type.Optional(
      text(
        "With etcd, the address at which other nodes reach meshPort (default: cluster.copies.host, or this machine's address)",
        { pattern: "^(?:[\\w.-]+|[0-9A-Fa-f]*:[0-9A-Fa-f]*:[0-9A-Fa-f:]*)$" },
      ),
    ),
    http2: flag("Offer HTTP/2 to callers; needs proxy.tls"),
    audit: flag("Write requests that may change something, and refused credentials, to the audit log"),
    passwords: flag("Accept the names and passwords of the site's users, by HTTP Basic authentication"),
    reusePort: flag("Let a second proxy listen on the same port, so that it can take over (Linux only)"),
    tls: serverTls(Tls),
    trustedProxies: Type.Array(text("Address, or a network such as 10.0.0.0/8"), {
      maxItems: 32,
      default: [],
      description: "Proxies whose X-Forwarded-For, -Host and -Proto headers are trusted",
    }),
    services: Type.Array(Service, {
      maxItems: 64,
      default: [],
      description: "HTTP services behind the proxy",
    }),
    routes: Type.Array(Route, {
      maxItems: 256,
      default: [],
      description:
        "Routes from requests to services. If several match, a route with a host wins, then the longest " +
        "path, then a route with a header",
    }),
  },
  { ...closed, description: "Settings of `tardi proxy`, a reverse proxy for HTTP services" },
);

export type ProxyConfig = Static<typeof ProxySection>;
