/**
 * An *implicit call* runs a getter, a `valueOf` or a `toString` of the app. Such code can notice when and how often it runs,
 * and can change the object that a built-in works on. So the library makes implicit calls only in the functions that are
 * tagged `@exact`, which make them as Node does. Anywhere else in the library, an implicit call throws.
 */
import ts from "typescript";
import { commentOf } from "../../analyse/syntax.ts";
import type { Body } from "../../infer/body.ts";
import type { Value } from "../../infer/values.ts";
import { throwError } from "../operations/exceptions.ts";

/** A function that the front end has made up has a whole file as its node. Its callers decide for it. */
export function allowsImplicitCalls({ world, node }: Body): boolean {
  const { program } = world;
  if (program.originOf(node) !== "library" || program.isAppApi(node) || ts.isSourceFile(node)) return true;
  const isExact = (one: ts.Node): boolean => ts.isFunctionLike(one) && commentOf(one).includes("@exact");
  return ts.findAncestor(node, isExact) !== undefined;
}

/** Lowers the call of one of the app's getters, or throws where that is not allowed. */
export function runGetter(body: Body, call: () => Value): Value {
  return allowsImplicitCalls(body) ? call() : refuseGetter(body);
}

export function refuseGetter(body: Body): Value {
  return throwError(body, "TypeError", "This built-in cannot call a getter");
}
