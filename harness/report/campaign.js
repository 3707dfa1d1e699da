// Filters a list of runs or cells. The page also works without JavaScript.
(function () {
  "use strict";
  var form = document.querySelector(".filters"), rows = document.querySelectorAll(".runs > tbody > tr");
  form.hidden = false;
  function show() {
    var shown = 0;
    rows.forEach(function (row) {
      var fits = Array.prototype.every.call(form.elements, function (field) {
        if (!field.value || !field.name) return true;
        if (field.name === "cell") return row.cells[0].textContent.toLowerCase().indexOf(field.value.toLowerCase()) >= 0;
        return ("|" + row.dataset[field.name] + "|").indexOf("|" + field.value + "|") >= 0;
      });
      row.hidden = !fits;
      shown += fits;
    });
    form.querySelector("output").textContent = shown + " of " + rows.length + " shown";
  }
  form.addEventListener("input", show);
  form.addEventListener("submit", function (e) { e.preventDefault(); });
  show();
})();
