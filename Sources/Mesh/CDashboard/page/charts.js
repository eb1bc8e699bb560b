// The overview's two bar charts.
import { byID, element, setText, update } from "./dom.js";
import { counted, date, size } from "./format.js";

/** @typedef {{start: number, hits: number, misses: number, servedBytes: number}} Period */

/**
 * @param {string} id
 * @param {Period[]} periods
 * @param {string} top labels the highest value.
 * @param {(period: Period) => {share: number, text: string} | null} measure gives null for a period without data.
 * @returns {void}
 */
function draw(id, periods, top, measure) {
    const bars = periods.map((period) => {
        const [bar, value] = [element("div", ""), measure(period)];
        if (!value) return bar;
        bar.style.setProperty("--share", `max(2px, ${value.share * 100}%)`);
        bar.role = "img";
        bar.title = `${date(period.start)}: ${value.text}`;
        return bar;
    });
    /** @type {(name: string, ...labels: string[]) => HTMLElement} */
    const axis = (name, ...labels) => element("div", name, ...labels.map((label) => element("span", "", label)));
    update(byID(id), [axis("y-axis", top, "0"), element("div", "bars", ...bars), axis("x-axis", date(periods[0].start), "now")]);
}

/** @type {(period: {hits: number, misses: number}) => {share: number, text: string} | null} */
function hitRate({ hits, misses }) {
    const all = hits + misses;
    return all ? { share: hits / all, text: `${Math.round((hits / all) * 100)}% of ${counted(all, "stage")}` } : null;
}

/** @type {(periods: Period[]) => void} */
export function drawCharts(periods) {
    /** @type {(key: keyof Period) => number} */
    const total = (key) => periods.reduce((sum, period) => sum + period[key], 0);
    draw("hits", periods, "100%", hitRate);
    setText("hits-total", hitRate({ hits: total("hits"), misses: total("misses") })?.text ?? "no stages in this period");
    const most = Math.max(...periods.map((period) => period.servedBytes));
    draw("served", periods, most ? size(most) : "", ({ servedBytes }) =>
        servedBytes ? { share: servedBytes / most, text: size(servedBytes) } : null,
    );
    setText("served-total", `${size(total("servedBytes"))} in all`);
}
