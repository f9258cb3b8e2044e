// Shows this page in the sidebar, and draws the page's outline.

// scrollIntoView would also move the place at which the Tab key starts.
const sidebar = document.querySelector("#contents");
sidebar.scrollTop = sidebar.querySelector("[aria-current]").offsetTop - sidebar.clientHeight / 2;

const outline = document.querySelector("#outline");
if (outline !== null) {
  // From this width on, docs.css gives the outline its own column.
  const wide = matchMedia("(min-width: 75rem)");
  const fold = () => outline.firstElementChild.toggleAttribute("open", wide.matches);
  wide.addEventListener("change", fold);
  fold();
  window.tocbot.init({
    tocSelector: "#outline div",
    contentSelector: "main",
    headingSelector: "h2, h3",
    headingsOffset: 100,
    scrollSmooth: false,
  });
}
