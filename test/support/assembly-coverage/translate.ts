/** Stands in for the front end of apps in TypeScript, and hands it the counted library. */
import * as plain from "../../../boards/toolchain/front-end/translate.ts";
import { countedText } from "./files.ts";

export function translate(options: plain.TranslateOptions): plain.Translation {
  return plain.translate({ ...options, read: (path) => countedText(options.read(path)) });
}
