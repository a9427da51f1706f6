/** What a name can stand for when the app is built. names.ts finds that out. */

import type ts from "typescript";
import type { Shape } from "./shapes.ts";

export type Named =
  | { readonly kind: "constant"; readonly value: number | string | undefined }
  | { readonly kind: "variable" | "function" | "sdk" | "primitive"; readonly declaration: ts.Declaration }
  | { readonly kind: "accessor"; readonly declarations: readonly ts.ClassElement[] }
  | { readonly kind: "class"; readonly declaration: ts.ClassLikeDeclaration }
  | { readonly kind: "enum"; readonly declaration: ts.EnumDeclaration }
  | { readonly kind: "typed array"; readonly shape: Shape; readonly method?: string }
  | { readonly kind: "math"; readonly name: string; readonly declaration: ts.Declaration | undefined }
  | { readonly kind: "conversion" | "reflection" | "symbol" | "global"; readonly name: string }
  | { readonly kind: "module"; readonly declaration: ts.Declaration }
  | { readonly kind: "unsupported"; readonly message: string };
