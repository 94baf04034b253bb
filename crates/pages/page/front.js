// An invitation is the part of a link after `#`. Browsers don't send it to servers, so only a script can forward it.
const { first, lead } = document.body.dataset;
if (lead === "always" || location.hash.length > 1) {
    location.replace(`${first}/index.html${location.search}${location.hash}`);
}
