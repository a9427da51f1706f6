/**
 * `tardi proxy` stands before HTTP services: a camera's API, a PLC's web server, your own. It is a process
 * beside the gateway, with the same tardigrade.yaml, tokens and roles, and runs without a gateway too.
 * [Configuration](configuration.md) has every key.
 *
 * ## When a service fails
 *
 * A request passes the route's `perSecond` and the service's, then waits in `queue` for one of `concurrency`
 * places; beyond them it gets 429 or 503 at once. It goes to the least busy instance. One that fails
 * `failures` times in a row (no connection, no answer in `timeoutMs`, 502, 503, 504) is left alone for
 * `openMs`.
 *
 * A request that reached no instance is tried again, whatever it is. One that did is repeated only if it is a
 * GET, HEAD, OPTIONS, PUT or DELETE, with a body of a stated length up to 64 KB, and no byte of its answer
 * has left. Retries have a budget: a fifth of the requests, and ten a second. Longer bodies and all answers
 * stream; a caller that goes away ends its request at the service.
 *
 * A WebSocket holds one of the places while it is open, and ends after `idleMs` without a byte. It counts as
 * a change: it needs an operator, unless the route names a `role`.
 *
 * ## Who may call
 *
 * Callers show a token of `tardi token add`, or a user's client certificate (`proxy.tls.ca`). Reading needs
 * the role viewer and the rest operator, unless the route names a `role`. A site without users and tokens is
 * open on loopback, and closed elsewhere. The page's log-in and passwords do not count here.
 *
 * A service never sees a token of the site or the page's cookie. It gets `X-Forwarded-User`
 * (percent-encoded), `-For`, `-Host`, `-Proto` and `-Prefix`; what callers say in them is dropped. Paths
 * match by whole segments, decoded and in any case. One with `.` or `..`, a backslash or an encoded slash
 * gets 400.
 *
 * ## New versions
 *
 * `split` shares requests by weight, and `mirror` copies those with a body of up to 64 KB. A `canary` gets
 * `percent` of the requests, and all of its `users` or with its `header`. Where it fails a request that can
 * be repeated, the stable version answers. It is taken back when five or more of its last hundred requests
 * failed (5xx or no answer) or were slow, clearly more often than the stable version's, or when all have for
 * ten seconds. After a bad answer it gets a request that can be repeated every two seconds: at 10 % of one
 * request a second, a canary that fails, hangs or has become slow is gone within a minute. The verdict holds
 * for this box, across restarts, until the canary's keys or urls change. To promote it, make it the route's
 * `service`.
 *
 * ## Services on other boxes
 *
 * In a [site](../guides/sites.md), a box with `meshPort` offers its services that have `announce: true`. A
 * service of the same name without `urls`, on any other box, has those boxes as its instances: one proxy is
 * the door for all, or each box has its sidecar. Between proxies runs mutual TLS by the boxes' own keys;
 * roles are those of the route that the caller came by. A box that dies is forgotten after ten seconds. A
 * Node program can also [find and call them itself](services.md).
 *
 * ## Changes
 *
 * `tardi config set proxy.routes[1].canary.percent 50` counts within a second; after an edit of the file,
 * send SIGHUP. Routes and services change without a dropped connection, the other keys at the next start.
 * SIGTERM gives requests under way 30 seconds. To upgrade, set `reusePort`, start the new proxy, then end the
 * old one; with the kernel's `net.ipv4.tcp_migrate_req=1`, connections that are just being made move over
 * too. Two may also stay side by side: when one is killed, its open connections break, and the other takes
 * every new one.
 *
 * ## Watching it
 *
 * Viewers read `/.tardi/status` (instances, breakers, canaries) and `/.tardi/metrics`; `/.tardi/healthz` is
 * open. With the key `otlp` it sends metrics, logs and traces as the gateway does: a span for each request,
 * and one below it for each attempt, which the service gets as `traceparent`. A caller's trace goes on and is
 * sampled as the caller says; of the others `tracing.ratio` are. Of all the rest, two a second that were slow
 * or failed are kept.
 *
 * ## Limits
 *
 * HTTP/1.1 without trailers; 10,000 connections; five minutes to send a request. A service at
 * `https://` needs a certificate that Node trusts (`NODE_EXTRA_CA_CERTS`). The proxy raises no alerts
 * and writes no audit. Where both versions lose requests for some seconds and the stable one's queue fills, a
 * sound canary may be taken back.
 */
import type { ConfigPlace } from "../config-file.ts";
import { listenForHangups } from "../hangup.ts";
import { print } from "../output.ts";
import { openProxy } from "./proxy-setup.ts";

export async function proxyCommand(options: ConfigPlace & { readonly json?: boolean }): Promise<void> {
  const hangups = listenForHangups();
  const told = new Promise((resolve) => {
    process.once("SIGINT", resolve);
    process.once("SIGTERM", resolve);
  });
  const proxy = await openProxy(options);
  hangups.reload = proxy.reload;
  const { url } = proxy;
  print(
    options.json
      ? JSON.stringify({ type: "listening", url })
      : `The proxy listens at ${url}; Ctrl-C ends it.`,
  );
  await Promise.race([told, hangups.terminalClosed]);
  await proxy.close();
}
