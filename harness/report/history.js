// Draws the grid and the charts of the history page from the embedded data. A row is drawn when it
// comes into view, and its charts when it is opened. Text is only ever inserted as text nodes.
(function () {
  "use strict";
  const data = JSON.parse(document.getElementById("data").textContent), nights = data.nights || [];
  const rows = Array.from(document.querySelectorAll(".nightly > tbody > tr"));
  const cells = new Map(rows.map((row, i) => [row, data.cells[i]]));
  const dates = document.querySelector(".dates"), range = document.getElementById("range");
  const minSymbolWidth = 11; // pixels for each night
  let first = 0, shown = nights.length, width = 0, roomy = true;

  function add(parent, tag, attributes, text) {
    const e = tag === "svg" || parent instanceof SVGElement ?
      document.createElementNS("http://www.w3.org/2000/svg", tag) : document.createElement(tag);
    for (const name in attributes) e.setAttribute(name, attributes[name]);
    if (text !== undefined) e.textContent = text;
    return parent.appendChild(e);
  }

  const percent = (count) => 100 * count / shown + "%";

  function format(value, unit) {
    if (unit === "yes/no") return value ? "yes" : "no";
    const number = Math.abs(value) >= 1000 ? Math.round(value) : Number(value.toPrecision(4));
    return number + (unit === "1/s" ? "/s" : ["", "x", "×"].includes(unit) ? unit : " " + unit);
  }

  // Where nights are too narrow for symbols, consecutive equal results become one bar.
  function drawStrip(row) {
    const cell = cells.get(row), strip = row.cells[2];
    strip.replaceChildren();
    strip.classList.toggle("roomy", roomy);
    for (let from = first, to; from < nights.length; from = to) {
      to = from + 1;
      while (!roomy && cell.results[to] === cell.results[from]) to++;
      const mark = data.marks[cell.results[from]], report = to === from + 1 && cell.reports[from];
      if (!mark) continue;
      const title = nights[from] + (to > from + 1 ? " to " + nights[to - 1] : "") + ": " + mark.label;
      const e = add(strip, report ? "a" : "span", {class: mark.class, title}, roomy ? mark.glyph : "");
      if (report) Object.assign(e, {href: report, tabIndex: -1, ariaLabel: title}); // the table of nights is for keyboards
      Object.assign(e.style, {left: percent(from - first), width: percent(to - from)});
    }
    if (cell.since >= first) add(strip, "span", {class: "since"}).style.left = percent(cell.since - first);
  }

  // Returns a step of 1, 2 or 5 times a power of ten that divides span into at most four parts.
  function tickStep(span) {
    const power = 10 ** Math.floor(Math.log10(span / 4));
    return power * [1, 2, 5, 10].find((factor) => factor * power >= span / 4);
  }

  function drawChart(panel, cell, chart, values) {
    const hasLimit = chart.limit !== undefined, measured = values.slice(first).filter(Number.isFinite);
    const heading = add(panel, "h3", {}, chart.title + " ");
    add(heading, "small", {}, chart.unit && chart.unit !== "yes/no" ? "(" + chart.unit + ")" : "");
    const readout = add(panel, "output");
    const read = (night) => {
      readout.textContent = nights[night] + ": " + (Number.isFinite(values[night]) ? format(values[night], chart.unit) : "not measured") +
        (hasLimit ? " · current limit " + format(chart.limit, chart.unit) : "");
    };
    read(cell.results.findLastIndex((mark) => mark >= 0));

    const left = 44, right = panel.clientWidth - 4, top = 20, bottom = 120;
    const low = Math.min(0, ...measured), high = Math.max(chart.limit || 0, ...measured) || 1;
    const step = chart.unit === "yes/no" ? 1 : tickStep(high - low || 1);
    const lowTick = Math.floor(low / step), highTick = Math.max(lowTick + 1, Math.ceil(high / step));
    const x = (night) => left + (night - first + 0.5) * (right - left) / shown;
    const y = (value) => bottom - (value / step - lowTick) / (highTick - lowTick) * (bottom - top);
    const svg = add(panel, "svg", {class: "plot", width: "100%", height: bottom + 22, role: "img", "aria-label": chart.title + " by night"});
    const level = (value, style) => add(svg, "line", {class: style, x1: left, x2: right, y1: y(value), y2: y(value)});

    for (let tick = lowTick; tick <= highTick; tick++) {
      level(tick * step, "grid");
      add(svg, "text", {class: "ytick", x: left - 6, y: y(tick * step) + 4}, format(tick * step, chart.unit === "yes/no" ? chart.unit : ""));
    }
    add(svg, "text", {class: "date", x: left, y: bottom + 18}, nights[first]);
    if (shown > 1) add(svg, "text", {class: "date", x: right, y: bottom + 18, "text-anchor": "end"}, nights.at(-1));
    if (hasLimit) level(chart.limit, "limit");
    if (cell.since >= first) {
      const at = x(cell.since), side = at > (left + right) / 2 ? -1 : 1;
      add(svg, "line", {class: "since", x1: at, x2: at, y1: 2, y2: bottom});
      add(svg, "text", {class: side < 0 ? "note left" : "note", x: at + 5 * side, y: 13}, "changed " + nights[cell.since]);
    }
    const line = add(svg, "path", {class: "line measured c0"});
    let path = "";
    for (let night = first; night < nights.length; night++) {
      if (!Number.isFinite(values[night])) continue;
      const isJoined = night > first && Number.isFinite(values[night - 1]), cx = x(night), cy = y(values[night]);
      path += (isJoined ? "L" : "M") + cx + " " + cy;
      if (hasLimit && values[night] > chart.limit) add(svg, "circle", {class: "over", cx, cy, r: shown > 90 ? 1.5 : 3});
      else if (shown <= 90 || !isJoined) add(svg, "circle", {class: "dot", cx, cy, r: 2});
    }
    line.setAttribute("d", path);
    svg.addEventListener("pointermove", (e) => {
      const night = Math.floor((e.clientX - svg.getBoundingClientRect().left - left) / (right - left) * shown);
      read(first + Math.max(0, Math.min(shown - 1, night)));
    });
  }

  function drawTable(parent, cell, charts, values) {
    const table = add(add(parent, "div", {class: "scroll"}), "table", {class: "plain"}), head = add(add(table, "thead"), "tr");
    for (const name of ["Night", "Result", "Change", ...charts.map((chart) => chart.title)]) add(head, "th", {}, name);
    const body = add(table, "tbody");
    for (let night = nights.length - 1; night >= first; night--) {
      const mark = data.marks[cell.results[night]], report = cell.reports[night];
      if (!mark) continue;
      const row = add(body, "tr");
      add(add(row, "td"), report ? "a" : "span", report ? {href: report} : {}, nights[night]);
      add(row, "td", {}, mark.glyph + " " + mark.label);
      add(row, "td", {}, cell.changes[night] || "");
      charts.forEach((chart, i) => add(row, "td", {}, Number.isFinite(values[i][night]) ? format(values[i][night], chart.unit) : "-"));
    }
  }

  function drawDetail(row) {
    const cell = cells.get(row), area = row.cells[3].lastChild, charts = cell.charts || [];
    const values = charts.map((chart) => chart.values.split(",").map(parseFloat));
    area.replaceChildren();
    const drawCharts = (parent, indexes) => {
      const columns = add(parent, "div", {class: "columns"});
      indexes.map(() => add(columns, "div")).forEach((panel, n) => drawChart(panel, cell, charts[indexes[n]], values[indexes[n]]));
    };
    const fold = (summary, draw) => {
      const details = add(area, "details");
      add(details, "summary", {}, summary);
      details.addEventListener("toggle", () => draw(details), {once: true});
    };
    const exceeded = [], others = [], constant = [];
    charts.forEach((chart, i) => {
      const measured = values[i].slice(first).filter(Number.isFinite);
      if (measured.some((value) => value > chart.limit)) exceeded.push(i);
      else (chart.limit !== undefined && new Set(measured).size === 1 ? constant : others).push(i);
    });
    drawCharts(area, [...exceeded, ...others]);
    if (constant.length) fold("Guards that stayed constant and within their current limits: " + constant.length, (e) => drawCharts(e, constant));
    fold("Results, values and reports of each night", (e) => drawTable(e, cell, charts, values));
  }

  function setOpen(row, isOpen) {
    row.querySelector("button").ariaExpanded = isOpen;
    row.cells[3].hidden = !isOpen;
    if (isOpen) drawDetail(row);
  }

  const pending = new IntersectionObserver((entries) => {
    for (const {target: row, isIntersecting} of entries) {
      if (!isIntersecting) continue;
      pending.unobserve(row);
      drawStrip(row);
      if (!row.cells[3].hidden) drawDetail(row);
    }
  }, {rootMargin: "600px"});

  function layOut() {
    shown = Number(range.value) || nights.length;
    first = nights.length - shown;
    width = dates.clientWidth;
    roomy = width / shown >= minSymbolWidth;
    document.querySelectorAll(".marks .strip").forEach((strip) => strip.classList.toggle("roomy", roomy));
    dates.replaceChildren();
    const step = Math.max(1, Math.ceil(105 * shown / width)); // a date needs about 105 pixels
    for (let count = shown; count >= step; count -= step) {
      add(dates, "span", {}, nights[first + count - 1]).style.right = percent(shown - count + 0.5);
    }
    rows.forEach((row) => pending.observe(row));
  }

  function reveal(hash) {
    const row = document.getElementById(hash.slice(1));
    if (!cells.has(row)) return;
    row.hidden = false; // even if a filter hides it
    setOpen(row, true);
  }

  rows.forEach((row) => row.querySelector("button").addEventListener("click", () => setOpen(row, row.cells[3].hidden)));
  document.querySelectorAll(".changes a").forEach((link) => link.addEventListener("click", () => reveal(link.hash)));
  range.addEventListener("input", layOut);
  addEventListener("resize", () => dates.clientWidth !== width && layOut());
  addEventListener("beforeprint", () => rows.forEach(drawStrip));
  layOut();
  reveal(location.hash || (rows.length && rows[0].dataset.status === "regression" ? "#" + rows[0].id : ""));
})();
