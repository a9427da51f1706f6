/**
 * HTTP exchanges that run through both `tardi proxy` and nginx. Each has the bytes that the caller and the
 * service send, and what the caller must see: the status, the watched headers in brackets, and the body.
 */

export interface HttpExchange {
  readonly name: string;
  /** The request line and headers, without Host. The default is a GET of /app/x. */
  readonly request?: string;
  readonly body?: string;
  /**
   * What the service sends, in pieces, before it closes the connection. SERVICE stands for its address.
   * Without this, it answers with the parts of the request that match `echo`.
   */
  readonly response?: string | readonly string[];
  readonly echo?: RegExp;
  /** The service keeps the connection open, and the caller reads only the head. */
  readonly staysOpen?: boolean;
  readonly watch?: readonly string[];
  readonly ours: string;
  /** What nginx gives instead, and the words under which the manual lists this difference. */
  readonly nginx?: readonly [result: string, difference: string];
}

const LINE = /^.* HTTP/;
const OK = "HTTP/1.1 200 OK\r\n";
const CHUNKED = `${OK}Transfer-Encoding: chunked\r\n\r\n`;
const CHUNKS = "2\r\nab\r\n1\r\nc\r\n0\r\n\r\n";
const LENGTH = ["content-length"];

const ok = (headers = ""): string => `${OK}${headers}Content-Length: 2\r\n\r\nok`;
const get = (path: string, headers = ""): string => `GET ${path} HTTP/1.1\r\n${headers}`;
const status = (line: string, body = "own"): string =>
  `HTTP/1.1 ${line}\r\nContent-Length: ${body.length}\r\n\r\n${body}`;

function row(name: string, response: string | string[], ours: string, more = {}): HttpExchange {
  return { name, response, ours, ...more };
}

function header(name: string, line: string, value: string, nginx?: [string, string]): HttpExchange {
  const watched = (line.split(/[: ]/, 1)[0] ?? "").toLowerCase();
  const seen = (text: string): string => (text === "502" ? text : `200 [${text}] ok`);
  const differs = nginx && { nginx: [seen(nginx[0]), nginx[1]] };
  return row(name, ok(`${line}\r\n`), seen(value), { watch: [watched], ...differs });
}

function sent(name: string, request: string, echo: RegExp, ours: string, more = {}): HttpExchange {
  return { name, request, echo, ours, ...more };
}

const STATUSES: readonly HttpExchange[] = [
  row("200", ok(), "200 [2] ok", { watch: LENGTH }),
  row("an empty body", status("200 OK", ""), "200"),
  row("204", "HTTP/1.1 204 No Content\r\n\r\n", "204"),
  row("204 with a length and a body", status("204 No Content"), "204 []", {
    watch: LENGTH,
    nginx: ["204 [3] cut", "doubtful lengths"],
  }),
  row("205", status("205 Reset Content", ""), "205"),
  row(
    "206",
    "HTTP/1.1 206 Partial\r\nContent-Range: bytes 0-1/9\r\nContent-Length: 2\r\n\r\nab",
    "206 [bytes 0-1/9] ab",
    { watch: ["content-range"] },
  ),
  row(
    "304 with the cached length",
    'HTTP/1.1 304 Same\r\nETag: "a"\r\nContent-Length: 50\r\n\r\n',
    '304 ["a"] [50]',
    { watch: ["etag", "content-length"] },
  ),
  row("304 that says chunked", "HTTP/1.1 304 Same\r\nTransfer-Encoding: chunked\r\n\r\n", "304"),
  row("HEAD with a length", `${OK}Content-Length: 50\r\n\r\n`, "200 [50]", {
    request: "HEAD /app/x HTTP/1.1\r\n",
    watch: LENGTH,
  }),
  row("HEAD with a body", ok(), "200", { request: "HEAD /app/x HTTP/1.1\r\n" }),
  row(
    "401",
    "HTTP/1.1 401 No\r\nWWW-Authenticate: Digest a\r\nWWW-Authenticate: Basic\r\n\r\n",
    "401 [Digest a, Basic]",
    { watch: ["www-authenticate"] },
  ),
  row("416", "HTTP/1.1 416 No\r\nContent-Range: bytes */9\r\n\r\n", "416 [bytes */9]", {
    watch: ["content-range"],
  }),
  row("404", status("404 Not Found"), "404 own"),
  row("500", status("500 Broken"), "500 own"),
  row("503 with Retry-After", "HTTP/1.1 503 Later\r\nRetry-After: 9\r\n\r\nown", "503 [9] own", {
    watch: ["retry-after"],
  }),
  row("an unknown status", status("799 Odd"), "799 own"),
  row("an unasked 100", ["HTTP/1.1 100 Continue\r\n\r\n", ok()], "200 ok", {
    nginx: ["100 200 ok", "1xx responses"],
  }),
  row("102", ["HTTP/1.1 102 Processing\r\n\r\n", ok()], "102 200 ok"),
  row("103", ["HTTP/1.1 103 Early Hints\r\nLink: </a.css>\r\n\r\n", ok()], "103 200 ok"),
  row("103 to an HTTP/1.0 caller", ["HTTP/1.1 103 Early Hints\r\n\r\n", ok()], "200 ok", {
    request: "GET /app/x HTTP/1.0\r\n",
    nginx: ["103 200 ok", "1xx responses"],
  }),
  row("an unasked 101", "HTTP/1.1 101 Go\r\nUpgrade: x\r\n\r\n", "502", { nginx: ["101", "1xx responses"] }),
  row(
    "a WebSocket",
    "HTTP/1.1 101 Go\r\nUpgrade: websocket\r\nConnection: upgrade\r\n\r\nframe",
    "101 frame",
    { request: get("/app/x", "Upgrade: websocket\r\nConnection: upgrade\r\n") },
  ),
];

const FRAMING: readonly HttpExchange[] = [
  row("chunks", CHUNKED + CHUNKS, "200 abc"),
  row("chunks, byte by byte", [...(CHUNKED + CHUNKS)], "200 abc"),
  row("chunks with extensions and zeros", `${CHUNKED}002;a=b\r\nab\r\n0\r\n\r\n`, "200 ab"),
  row("a chunk's size with a space", `${CHUNKED}A \r\n0123456789\r\n0\r\n\r\n`, "200 0123456789"),
  row("chunks with LF alone", `${CHUNKED}2\nab\n0\n\n`, "200 ab"),
  row("trailers", `${CHUNKED}2\r\nab\r\n0\r\nX-Sum: 1\r\n\r\n`, "200 ab"),
  row("chunks to an HTTP/1.0 caller", CHUNKED + CHUNKS, "200 [] abc", {
    request: "GET /app/x HTTP/1.0\r\n",
    watch: ["transfer-encoding"],
  }),
  row(
    "chunks and a length",
    `${OK}Content-Length: 1\r\nTransfer-Encoding: chunked\r\n\r\n${CHUNKS}`,
    "200 abc",
  ),
  row("chunks that break off", [`${CHUNKED}2\r\nab\r\n`, "1"], "200 cut"),
  row("a chunk without a size", [`${CHUNKED}2\r\nab\r\n`, "zz\r\n"], "200 cut"),
  row("a body that ends with the connection", "HTTP/1.0 200 OK\r\n\r\nabc", "200 abc"),
  row("a body that is shorter than stated", [`${OK}Content-Length: 9\r\n\r\na`, "bc"], "200 cut"),
  row("a body that is longer than stated", `${ok()}more`, "200 ok"),
  row("the same length twice", ok("Content-Length: 2\r\n"), "200 ok"),
  row("two lengths", ok("Content-Length: 1\r\n"), "502", { nginx: ["200 ok", "doubtful lengths"] }),
  row("a length that is no number", `${OK}Content-Length: two\r\n\r\nok`, "502", {
    nginx: ["200 ok", "doubtful lengths"],
  }),
  row("the coding identity", `${OK}Transfer-Encoding: identity\r\n\r\nok`, "200 ok"),
  row("an unknown coding", `${OK}Transfer-Encoding: gzip\r\n\r\nzz`, "502", {
    nginx: ["200 zz", "doubtful lengths"],
  }),
  row("the head of an event stream", `${OK}Content-Type: text/event-stream\r\n\r\n`, "200", {
    staysOpen: true,
  }),
  row("the head of any other stream", CHUNKED, "200", { staysOpen: true }),
  row("the head of a slow download", `${OK}Content-Length: 9\r\n\r\n`, "200", { staysOpen: true }),
];

const OLD_DEVICES: readonly HttpExchange[] = [
  row("LF alone", "HTTP/1.0 200 OK\nContent-Length: 2\n\nok", "200 ok"),
  row("mixed line ends", "HTTP/1.0 200 OK\r\nA: 1\nContent-Length: 2\r\n\nok", "200 ok"),
  row("two CRs", `${OK}A: 1\r\r\nContent-Length: 2\r\n\r\nok`, "200 [1] ok", { watch: ["a"] }),
  row("no reason", "HTTP/1.1 200\r\n\r\nok", "200 ok"),
  row("two spaces before the status", "HTTP/1.1  200 OK\r\n\r\nok", "200 ok"),
  row("a reason in Latin-1", status("200 Gr\xfc\xdfe"), "200 own"),
  row("no head at all", "<html>21.5</html>", "200 <html>21.5</html>", {
    nginx: ["no head: <html>21.5</html>", "no status line"],
  }),
  row("an empty line first", `\r\n${status("404 No")}`, "404 own", {
    nginx: [`no head: \r\n${status("404 No")}`, "no status line"],
  }),
  row("no response", "", "502"),
  row("half a head", `${OK}Content-Le`, "502"),
  header("no space after the colon", "A:1", "1"),
  header("spaces around a value", "A:   1  ", "1"),
  header("an empty value", "A:", ""),
  header("a line without a colon", "A", ""),
  header("a value in Latin-1", "A: K\xfcche", "K\xfcche"),
  header("an underscore in a name", "A_B: 1", "1"),
  header("a space before the colon", "A : 1", "1", ["502", "malformed header lines"]),
  header("a folded line", "A: 1\r\n  2", "1 2", ["502", "malformed header lines"]),
  header("a NUL in a value", "A: 1\x002", "1 2", ["502", "malformed header lines"]),
  header("a name with a space", "A B: 1", "", ["502", "malformed header lines"]),
  row("20 KB of headers", ok(`A: ${"x".repeat(20_000)}\r\n`), "200 ok", { nginx: ["502", "long headers"] }),
  row("70 KB of headers", ok(`A: ${"x".repeat(70_000)}\r\n`), "502"),
];

const LINKS: readonly HttpExchange[] = [
  header("a redirect to the service's address", "Location: http://SERVICE/in?a", "/app/in?a"),
  header("a redirect to a path", "Location: /in", "/app/in"),
  header("a redirect that has the prefix", "Location: /app/in", "/app/in", ["/app/app/in", "prefixes"]),
  header("a redirect that only starts like the prefix", "Location: /apple", "/app/apple"),
  header("a relative redirect", "Location: in", "in"),
  header("a redirect to another server", "Location: http://other.example/in", "http://other.example/in"),
  header("Refresh", "Refresh: 5; url=http://SERVICE/in", "5; url=/app/in"),
  header("two cookies", "Set-Cookie: a=1\r\nSet-Cookie: b=2", "a=1, b=2"),
  header("a cookie's path", "Set-Cookie: a=1; Path=/in; HttpOnly", "a=1; Path=/app/in; HttpOnly"),
  header("a cookie for all paths", "Set-Cookie: a=1; path=/", "a=1; path=/app", [
    "a=1; path=/app/",
    "prefixes",
  ]),
  header("a cookie that has the prefix", "Set-Cookie: a=1; Path=/app", "a=1; Path=/app", [
    "a=1; Path=/app/app",
    "prefixes",
  ]),
  header("Keep-Alive", "Keep-Alive: timeout=99", ""),
  header("a header that Connection names", "A: 1\r\nConnection: a", "", [
    "1",
    "headers that `Connection` names",
  ]),
];

const POST = "POST /app/x HTTP/1.1\r\n";
const UPLOAD = /(?:content-length|transfer-encoding): .*|abc/gi;
const IN_CHUNKS = { body: "3\r\nabc\r\n0\r\n\r\n" };

const REQUESTS: readonly HttpExchange[] = [
  sent("a query", get("/app/x?a=%2F&b=../c"), LINE, "200 GET /x?a=%2F&b=../c HTTP"),
  sent("an escape in Latin-1", get("/app/caf%E9"), LINE, "200 GET /caf%E9 HTTP"),
  sent("a whole URL", get("http://localhost/app/x?a"), LINE, "200 GET /x?a HTTP"),
  sent("a WebDAV method", "PROPFIND /app/x HTTP/1.1\r\n", LINE, "200 PROPFIND /x HTTP"),
  sent("an invented method", "BREW /app/x HTTP/1.1\r\n", LINE, "400", {
    nginx: ["200 BREW /x HTTP", "malformed requests"],
  }),
  sent("a request with LF alone", "GET /app/x HTTP/1.1\n", LINE, "400", {
    nginx: ["200 GET /x HTTP", "malformed requests"],
  }),
  sent("OPTIONS *", "OPTIONS * HTTP/1.1\r\n", LINE, "400"),
  sent("two dots", get("/app/a/../x"), LINE, "400", { nginx: ["200 GET /x HTTP", "ambiguous paths"] }),
  sent("an encoded slash", get("/app/a%2Fb"), LINE, "400", {
    nginx: ["200 GET /a/b HTTP", "ambiguous paths"],
  }),
  sent("an allowed encoded slash", get("/kept/a%2Fb"), LINE, "200 GET /kept/a%2Fb HTTP"),
  sent("the service's Host", get("/app/x"), /^Host: .*/m, "200 Host: SERVICE"),
  sent("the caller's Host", get("/kept/x"), /^Host: .*/m, "200 Host: localhost"),
  sent("the case of a name", get("/app/x", "SOAPAction: a\r\n"), /soap.*/i, "200 SOAPAction: a"),
  sent("an underscore in a request's name", get("/app/x", "A_B: 1\r\n"), /a_b.*/i, "200 A_B: 1", {
    nginx: ["200", "underscores"],
  }),
  sent(
    "a conditional range",
    get("/app/x", 'Range: bytes=0-1\r\nIf-Range: "a"\r\n'),
    /.*Range.*/g,
    '200 Range: bytes=0-1 If-Range: "a"',
  ),
  sent(
    "headers of one hop",
    get("/app/x", "TE: trailers\r\nKeep-Alive: 5\r\n"),
    /^(?:te|keep-alive):/gim,
    "200",
  ),
  sent("a body", `${POST}Content-Length: 3\r\n`, UPLOAD, "200 Content-Length: 3 abc", { body: "abc" }),
  sent("an empty POST", `${POST}Content-Length: 0\r\n`, UPLOAD, "200 Content-Length: 0"),
  sent("Expect", `${POST}Expect: 100-continue\r\nContent-Length: 3\r\n`, /expect|abc/gi, "100 200 abc", {
    body: "abc",
  }),
  sent(
    "a chunked body",
    `${POST}Transfer-Encoding: chunked\r\n`,
    UPLOAD,
    "200 Transfer-Encoding: chunked abc",
    { ...IN_CHUNKS, nginx: ["200 Content-Length: 3 abc", "chunked uploads"] },
  ),
  sent(
    "a collected chunked body",
    "POST /kept/x HTTP/1.1\r\nTransfer-Encoding: chunked\r\n",
    UPLOAD,
    "200 Content-Length: 3 abc",
    IN_CHUNKS,
  ),
  sent(
    "a request with chunks and a length",
    `${POST}Content-Length: 3\r\nTransfer-Encoding: chunked\r\n`,
    UPLOAD,
    "400",
    IN_CHUNKS,
  ),
];

export const HTTP_EXCHANGES: readonly HttpExchange[] = [
  ...STATUSES,
  ...FRAMING,
  ...OLD_DEVICES,
  ...LINKS,
  ...REQUESTS,
];
