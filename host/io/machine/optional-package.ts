/**
 * Loads a package that not every installation has. Node.js looks only beside Tardigrade, where `npm install` in the
 * user's folder puts nothing if Tardigrade is installed globally. So the current folder is the second place to look.
 */
import modules from "node:module";
import { join } from "node:path";
import { pathToFileURL } from "node:url";

/** `beside` imports the same specifier as usual, which gives the result its type. Rejects as the import does. */
export async function importOptional<Module>(
  specifier: string,
  beside: () => Promise<Module>,
): Promise<Module> {
  try {
    return await beside();
  } catch (cause) {
    const url = urlInProject(specifier);
    if (url === undefined) throw cause;
    return import(url);
  }
}

/** Returns the path of a package's file, or undefined if neither place has it. */
export function optionalFile(specifier: string): string | undefined {
  for (const from of [import.meta.url, projectUrl()]) {
    try {
      return modules.createRequire(from).resolve(specifier);
    } catch {
      // The other place may have it.
    }
  }
  return undefined;
}

function projectUrl(): string {
  return pathToFileURL(join(process.cwd(), "package.json")).href;
}

/** Only a hook can give an import another starting point, and require() cannot find a package that has only ESM. */
function urlInProject(specifier: string): string | undefined {
  const parentURL = projectUrl();
  const hooks = modules.registerHooks({
    resolve: (name, context, next) => next(name, { ...context, parentURL }),
  });
  try {
    return import.meta.resolve(specifier);
  } catch {
    return undefined;
  } finally {
    hooks.deregister();
  }
}
