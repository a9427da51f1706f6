/** Line icons on a grid of 24. Each stands beside words, so screen readers skip it. */
const RING = "M12 3a9 9 0 1 0 0 18a9 9 0 0 0 0-18";
const PATHS = {
  fleet: "M7 7h10v10H7zM10 3v4M14 3v4M10 17v4M14 17v4M3 10h4M3 14h4M17 10h4M17 14h4",
  alerts: "M4 17h16l-2-3v-4a6 6 0 0 0-12 0v4zM10 21h4",
  bolt: "M13 3L5 14h6l-1 7l9-11h-6z",
  charts: "M3 4v16h18M7 15l4-6l4 4l5-7",
  tiles: "M4 4h7v9H4zM15 4h5v5h-5zM4 17h7v3H4zM15 13h5v7h-5z",
  setup: "M4 7h16M4 17h16M9 4v6M15 14v6",
  logs: "M4 6h1M9 6h11M4 12h1M9 12h8M4 18h1M9 18h10",
  insight: "M10 3a7 7 0 1 0 0 14a7 7 0 0 0 0-14M15 15l6 6",
  traces: "M3 6h8M8 12h9M14 18h7",
  gateway: "M4 4h16v6H4zM4 14h16v6H4zM7 7h1M7 17h1",
  audit: "M6 3h9l4 4v14H6zM9.5 14l2 2l4-5",
  report: "M6 3h12v18H6zM9 8h6M9 12h6M9 16h3",
  more: "M4 7h16M4 12h16M4 17h16",
  run: "M8 5l11 7l-11 7z",
  theme: `${RING}v18M12 9h5M12 12h6M12 15h5`,
  download: "M12 4v11M8 11l4 4l4-4M5 20h14",
  good: `${RING}M8 12l3 3l5-6`,
  plain: `${RING}M8 12h8`,
  warned: "M12 4l9 16H3zM12 10v4M12 17v.1",
  bad: "M8 3h8l5 5v8l-5 5H8l-5-5V8zM12 8v5M12 16v.1",
} as const;

export function Icon({ name }: { readonly name: keyof typeof PATHS }) {
  return (
    <svg class="icon" viewBox="0 0 24 24" aria-hidden="true">
      <path d={PATHS[name]} />
    </svg>
  );
}
