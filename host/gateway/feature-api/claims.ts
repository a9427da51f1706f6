/** A port or a device id belongs to only one entry of the configuration. */
import { dotted, type Path, shown } from "../../io/yaml/path.ts";

export interface Claim {
  readonly path: Path;
  readonly port?: string;
  readonly device: string;
}

export function claimsOf(section: string, links: readonly Omit<Claim, "path">[]): Claim[] {
  return links.map((link, index) => ({ ...link, path: [section, index] }));
}

export function checkClaims(
  own: readonly Claim[],
  taken: readonly Claim[],
  problem: (path: Path, message: string) => void,
): void {
  for (const [index, claim] of own.entries())
    for (const key of ["port", "device"] as const) {
      const [value, path] = [claim[key], [...claim.path, key]];
      const other = [...taken, ...own.slice(0, index)].find((one) => one[key] === value);
      if (value !== undefined && other !== undefined)
        problem(path, `${dotted(path)} ${shown(value)} is already used by ${dotted(other.path)}`);
    }
}
