/**
 * A route's role must hold however a service reads a path. So paths are matched in the most lenient reading
 * (decoded, in lower case, without empty segments and `;parameters`), and those that could name another
 * folder than they seem to are refused. The service gets the path as it came.
 */

const PLAIN = /^[\w/-]*$/;
const AMBIGUOUS = /[/\\\0]|%(?:2e|2f|5c|00)/;
const ENCODED_SLASH = /%(?:25)?2f/gi;

/** Undefined for a path that is refused. */
export function segmentsOf(url: string): readonly string[] | undefined {
  const query = url.indexOf("?");
  const path = (query < 0 ? url : url.slice(0, query)).toLowerCase();
  if (path[0] !== "/" || path.includes("#")) return undefined;
  const given = path.split("/").filter((segment) => segment !== "");
  if (PLAIN.test(path)) return given;
  const segments: string[] = [];
  for (const segment of given) {
    const decoded = segment.replaceAll(/%([0-9a-f]{2})/g, byteOf).toLowerCase();
    const name = (decoded.split(";", 1)[0] ?? "").trim();
    if (AMBIGUOUS.test(decoded) || /^\.{0,2}$/.test(name)) return undefined;
    segments.push(name);
  }
  return segments;
}

/**
 * Returns both readings of a path with encoded slashes: with the slashes as separators, and as parts of
 * names. Returns undefined if the path is refused for another reason.
 */
export function readingsOf(url: string): readonly [readonly string[], readonly string[]] | undefined {
  // No route's path contains an exclamation mark.
  const [split, whole] = ["/", "!"].map((slash) => segmentsOf(url.replaceAll(ENCODED_SLASH, slash)));
  return split && whole && [split, whole];
}

/** What follows the first `count` segments, with the query. */
export function withoutSegments(url: string, count: number): string {
  let at = 0;
  for (let left = count; left > 0; left -= 1) {
    while (url[at] === "/") at += 1;
    while (at < url.length && url[at] !== "/" && url[at] !== "?") at += 1;
  }
  // Two slashes at the start would be read as a host's name.
  while (url[at] === "/") at += 1;
  return `/${url.slice(at)}`;
}

function byteOf(_escape: string, digits: string): string {
  return String.fromCharCode(Number.parseInt(digits, 16));
}
