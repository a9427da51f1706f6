/**
 * Writes a software bill of materials in CycloneDX 1.6. It has no time and no serial number, so builds
 * repeat.
 */

export const BILL_FILE = "bom.cdx.json";

/** The fields of a package.json that a bill lists. */
export interface NpmPackage {
  readonly name: string;
  readonly version: string;
  readonly license?: string;
}

export function npmComponent({ name, version, license }: NpmPackage): object {
  const purl = `pkg:npm/${name.replace("@", "%40")}@${version}`;
  return { type: "library", name, version, purl, ...(license && { licenses: [{ expression: license }] }) };
}

/** The result is one line. */
export function billOfMaterials(subject: object, packages: readonly NpmPackage[]): string {
  const components = [
    ...new Map(packages.map((one) => [`${one.name} ${one.version}`, npmComponent(one)])).values(),
  ];
  return `${JSON.stringify({ bomFormat: "CycloneDX", specVersion: "1.6", metadata: { component: subject }, components })}\n`;
}
