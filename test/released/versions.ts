/** The released versions, with their commits. A clone may have no tags, so tests use these ids. */
export const RELEASED_COMMITS = {
  "0.1.0": "4fdfc94cb3e407bd030bf827c5b9dfe53df4603f",
  "0.2.0": "788976c7c07d9be3d12ce87fe01a30cc70d2a07f",
  "0.3.0": "d03df4f83b0fff325c92cfdc35983adeeb14397e",
  "0.4.0": "c4e4e8cff6a044c7951d0c9942b0f1d37ffd5a50",
  "0.5.0": "f4c1c82b578b3114f86216c2941c9f06e108eb45",
  "0.6.0": "34a8bbd57629e76c1de6e5c52f913efc3e94bc58",
  "0.7.0": "bf6385ab7fd019c484c18cbfaf3eb0de00608a79",
} as const;

export type ReleasedVersion = keyof typeof RELEASED_COMMITS;

export const LAST_VERSION = Object.keys(RELEASED_COMMITS).at(-1) as ReleasedVersion;

/** Lists this version and all later ones, so that a new release fails the tests until it has its fixtures. */
export function releasedSince(first: ReleasedVersion): ReleasedVersion[] {
  const all = Object.keys(RELEASED_COMMITS) as ReleasedVersion[];
  return all.slice(all.indexOf(first));
}
