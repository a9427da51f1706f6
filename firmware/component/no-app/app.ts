/** The app of a component that has none. The C program's own name and version take the place of those in app.json. */
export function setup(): void {}
