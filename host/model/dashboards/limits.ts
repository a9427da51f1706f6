/** How much a dashboard can hold. A larger one is refused. */
export const SECTIONS_MAX = 12;
/** A card that repeats counts once in its section. */
export const CARDS_MAX = 24;
export const ITEMS_MAX = 24;
/** A chart has this many colours. */
export const LINES_MAX = 8;
export const TITLE_CHARS_MAX = 80;
export const DEFAULT_HOURS = 24;
