// Builds and updates elements. Strings only ever become text nodes.

/**
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {string} className
 * @param {...(Node | string)} children
 * @returns {HTMLElementTagNameMap[Tag]}
 */
export function element(tag, className, ...children) {
    const made = document.createElement(tag);
    made.className = className;
    made.append(...children);
    return made;
}

/**
 * @template {HTMLElement} Kind
 * @param {string} id
 * @param {new () => Kind} kind
 * @returns {Kind}
 */
export function typed(id, kind) {
    const found = document.getElementById(id);
    if (!(found instanceof kind)) throw new Error(`the page has no #${id}`);
    return found;
}

/** @type {(id: string) => HTMLElement} */
export const byID = (id) => typed(id, HTMLElement);

/**
 * Leaves equal text alone, so that a selection in it survives.
 * @type {(id: string, text: string) => void}
 */
export function setText(id, text) {
    if (byID(id).textContent !== text) byID(id).textContent = text;
}

/**
 * Makes `parent` hold the equal of `wanted`, and keeps the elements that need no change: they may have the focus or a selection.
 * Elements are matched by `data-key`, or else by position.
 * @type {(parent: Element, wanted: Element[]) => void}
 */
export function update(parent, wanted) {
    /** @type {(child: Element, index: number) => string | number} */
    const key = (child, index) => child.getAttribute("data-key") ?? index;
    const present = new Map([...parent.children].map((child, index) => [key(child, index), child]));
    const children = wanted.map((child, index) => {
        const old = present.get(key(child, index));
        if (old?.tagName === "TR") update(old, [...child.children]);
        else if (!old?.isEqualNode(child)) return child;
        return old;
    });
    const [kept, focused] = [new Set(children), document.activeElement];
    for (const child of [...parent.children]) if (!kept.has(child)) child.remove();
    let next = parent.firstElementChild;
    for (const child of children) {
        if (child === next) next = next.nextElementSibling;
        else parent.insertBefore(child, next);
    }
    // Moving an element takes its focus.
    if (focused instanceof HTMLElement && focused !== document.activeElement) focused.focus({ preventScroll: true });
}

/**
 * Leaves out those without a value.
 * @type {(id: string, facts: Record<string, Node | string | undefined>) => void}
 */
export function setFacts(id, facts) {
    update(
        byID(id),
        Object.entries(facts).flatMap(([name, value]) =>
            value ? [element("div", "", element("dt", "", name), element("dd", "", value))] : [],
        ),
    );
}

const TONES = Object.entries({
    good: ["alive", "succeeded", "built", "published"],
    active: ["running", "publishing"],
    warning: ["queued", "waiting", "suspect", "silent", "draining", "lost"],
    bad: ["failed", "dead", "unhealthy", "full"],
});

/** @type {(state: string) => HTMLElement} */
export function badge(state) {
    return element("span", `badge ${TONES.find(([, states]) => states.includes(state))?.[0] ?? "muted"}`, state);
}

/** @type {(key: string, cells: (Node | string)[][]) => HTMLElement} */
export function row(key, cells) {
    const made = element("tr", "", ...cells.map((cell) => element("td", "", ...cell)));
    made.dataset.key = key;
    return made;
}

/** @type {(id: string) => HTMLElement} */
export const buildLink = (id) => Object.assign(element("a", "", element("code", "", id.slice(0, 8))), { href: `#/builds/${id}` });

/**
 * A client wrote the text, so anything but an HTTPS URL stays text.
 * @type {(text: string) => Node | string}
 */
export const externalLink = (text) =>
    text.startsWith("https://") ? Object.assign(element("a", "", text), { href: text, rel: "noreferrer" }) : text;
