// Signs in, and shows the page that the address names: #/ or #/builds/ID?stage=NAME.
import { getJSON, Poll, report, setToken, token } from "./api.js";
import { showBuild } from "./build.js";
import { byID, setText, typed } from "./dom.js";
import { showOverview } from "./overview.js";

/** @typedef {{viewer: string, token: string | null}} Session */

let page = new AbortController();

/** @type {(template: string) => AbortSignal} */
function openPage(template) {
    page.abort();
    page = new AbortController();
    report(signIn, "");
    document.title = "weft";
    byID("main").replaceChildren(typed(template, HTMLTemplateElement).content.cloneNode(true));
    byID("main").focus({ preventScroll: true });
    scrollTo(0, 0);
    return page.signal;
}

/** @type {(name: string) => void} */
function showViewer(name) {
    setText("viewer", name && `Signed in as ${name}`);
    byID("sign-out").hidden = !name;
}

/** @type {(reason: string) => void} */
function signIn(reason) {
    openPage("sign-in-page");
    setToken("");
    showViewer("");
    report(signIn, reason && `Not signed in: ${reason}.`);
    const input = typed("token", HTMLInputElement);
    input.focus();
    byID("sign-in").onsubmit = (event) => {
        event.preventDefault();
        setToken(input.value);
        route();
    };
}

/** @type {() => Promise<void>} */
async function route() {
    const [path, query] = location.hash.split("?");
    const parameters = new URLSearchParams(query?.replaceAll("+", "%2B"));
    const given = parameters.get("token");
    if (given) {
        history.replaceState(null, "", path);
        try {
            /** @type {Session} */
            const session = await getJSON("session", page.signal, given);
            setToken(session.token ?? given);
        } catch {
            // An old link must not replace a token that works.
            if (!token()) setToken(given);
        }
    }
    if (!token()) return signIn("");
    const id = /^#\/builds\/(\w+)/.exec(path)?.[1];
    if (id) showBuild(id, parameters.get("stage"), openPage("build-page"));
    else showOverview(openPage("overview-page"));
    new Poll(2000, page.signal, async (signal) => {
        /** @type {Session} */
        const session = await getJSON("session", signal);
        showViewer(session.viewer);
        return false;
    }).start();
}

const theme = typed("theme", HTMLSelectElement);
theme.value = localStorage.getItem("weft-theme") ?? theme.value;
document.documentElement.style.colorScheme = theme.value;
theme.onchange = () => {
    localStorage.setItem("weft-theme", theme.value);
    document.documentElement.style.colorScheme = theme.value;
};
byID("sign-out").onclick = () => signIn("");
addEventListener("unauthorized", (event) => signIn(event instanceof ErrorEvent ? event.message : ""));
addEventListener("hashchange", route);
addEventListener("keydown", (event) => {
    if (event.key !== "/" || event.target instanceof HTMLInputElement) return;
    event.preventDefault();
    document.getElementById("filter")?.focus();
});
route();
