/** The page shows one site below /sites/NAME/, and all sites otherwise. */
export const SITE = /\/sites\/([a-z0-9-]+)\/$/.exec(location.pathname)?.[1];
export const ROOT = SITE === undefined ? "./" : "../../";
