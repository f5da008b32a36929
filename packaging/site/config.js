// The configuration of VitePress. bin/cairn-manual copies it beside the pages, which are written for GitHub's Markdown.
import { readFileSync } from "node:fs";
import { posix } from "node:path";

// On the site, a README is the index of its directory, and a configuration file is shown on a page.
function siteLink(link) {
  if (/^https?:/.test(link)) {
    return link;
  }
  return link.replace(/README\.md/, "index.md").replace(/\.(conf|yml)$/, "$&.md");
}

// The navigation has the sections and links of docs/README.md.
function sidebar() {
  const index = readFileSync(new URL("../docs/index.md", import.meta.url), "utf8");
  return index.split(/^## /m).slice(1).map(section => ({
    text: section.split("\n")[0],
    collapsed: false,
    items: [...section.matchAll(/^\* \[(.+?)]\((.+?)\)/gm)].map(([, text, link]) => ({
      text,
      link: posix.join("/docs", siteLink(link))
    }))
  }));
}

function configureMarkdown(markdown) {
  const normalizeLink = markdown.normalizeLink;
  markdown.normalizeLink = link => normalizeLink(siteLink(link));

  // The theme styles only fenced code blocks.
  markdown.core.ruler.push("fence_indented_code", state => {
    for (const token of state.tokens.filter(token => token.type === "code_block")) {
      token.type = "fence";
    }
  });

  // Vue would evaluate double braces in inline code.
  markdown.renderer.rules.code_inline = (tokens, i) =>
    `<code v-pre>${markdown.utils.escapeHtml(tokens[i].content)}</code>`;
}

// A name such as wal-retention-bytes is one term in a query. In a field of the index, its parts are terms too.
function tokenize(text, field) {
  const names = text.match(/\w+(-\w+)*/g) ?? [];
  return field ? names.flatMap(name => [...new Set([name, ...name.split(/[-_]/)])]) : names;
}

// The manual has wide tables and long command lines, and its charts need a light background.
const STYLE = `
  html:root { --vp-layout-max-width: 100vw; }
  #app .VPDoc .content-container { max-width: 1080px; }
  .vp-doc img { background: white; }`;

export default {
  title: "Cairn",
  description: "The manual of Cairn, a Redis-compatible server for data that is larger than memory",
  head: [["link", { rel: "icon", href: "data:," }], ["style", {}, STYLE]],
  markdown: {
    // These are the anchors that GitHub derives from headings.
    anchor: { slugify: heading => heading.toLowerCase().replace(/[^\w -]/g, "").replaceAll(" ", "-") },
    attrs: { disable: true },
    linkify: false,
    config: configureMarkdown
  },
  themeConfig: {
    sidebar: sidebar(),
    outline: [2, 3],
    search: {
      provider: "local",
      options: {
        detailedView: true,
        miniSearch: { options: { tokenize }, searchOptions: { combineWith: "AND", fuzzy: false } }
      }
    }
  }
};
