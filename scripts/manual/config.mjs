/** The settings of VitePress. scripts/manual.ts puts this file and sidebar.json beside the pages. */
import sidebar from "./sidebar.json" with { type: "json" };

/** The pages link to the anchors that GitHub gives to headings. */
const slugify = (title) =>
  title
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N}\s_-]/gu, "")
    .replaceAll(" ", "-");

/** Vue would evaluate double braces. The only HTML in the pages is the line break in tables. */
function keepText({ renderer: { rules } }) {
  const { text, code_inline: code } = rules;
  rules.text = (...args) =>
    text(...args)
      .replaceAll("{{", "&#123;&#123;")
      .replaceAll("&lt;br&gt;", "<br>");
  rules.code_inline = (...args) => code(...args).replace("<code", "<code v-pre");
}

export default {
  title: "Tardigrade",
  description: "A reliability toolkit for microcontrollers and the edge",
  metaChunk: true,
  ignoreDeadLinks: "localhostLinks",
  markdown: { html: false, linkify: false, attrs: { disable: true }, anchor: { slugify }, config: keepText },
  themeConfig: {
    nav: [
      { text: "Getting started", link: "/docs/getting-started" },
      { text: "All pages", link: "/docs/" },
      { text: "Changelog", link: "/CHANGELOG" },
    ],
    sidebar,
    search: { provider: "local" },
  },
  vite: { build: { chunkSizeWarningLimit: 4000 } },
};
