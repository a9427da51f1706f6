/** Tests name their files by a path or by a URL, such as `new URL("app.ts", import.meta.url)`. */
import { fileURLToPath } from "node:url";

export function pathOf(file: string | URL): string {
  return typeof file === "string" && !file.startsWith("file:") ? file : fileURLToPath(file);
}
