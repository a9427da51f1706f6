/** `tardi inspect`: what a firmware may touch, or what a newer one changes. */
import { changesBetween } from "../../../boards/toolchain/inspect/changes.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { checkDiagramFolder, inspectFile, writeDiagram } from "../../develop/inspect-file.ts";
import { note, print, printJson } from "../../terminal/output.ts";
import { changesText, inspectionText } from "./inspection-text.ts";

interface InspectOptions {
  readonly calls?: boolean;
  readonly revision?: string;
  readonly svg?: string;
  readonly json?: boolean;
}

export async function inspectCommand(
  { app, newer }: { readonly app: string; readonly newer?: string | undefined },
  { calls = false, svg, json, revision }: InspectOptions,
): Promise<void> {
  if (svg !== undefined && !/\.svg$/i.test(svg))
    throw new TardigradeError(
      "ARGUMENT",
      `--svg needs the name of an SVG file to write, such as app.svg, not ${svg}.`,
    );
  if (svg !== undefined) checkDiagramFolder(svg);
  const before = await inspectFile(app, revision, { mayHaveNone: newer !== undefined });
  const after = newer === undefined ? undefined : await inspectFile(newer, revision);
  if (svg !== undefined) writeDiagram(svg, after ?? before);
  if (after === undefined) {
    if (json) printJson(before);
    else print(inspectionText(before, { calls }));
  } else {
    const changes = changesBetween(before, after);
    if (json) printJson({ before, after, changes });
    else print(changesText({ before, after, changes }, { calls }));
  }
  if (svg !== undefined && !json) note(`Wrote the diagram to ${svg}.`);
}
