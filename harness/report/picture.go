package report

import (
	"errors"
	"io"

	"reckon.dev/reckon/harness/judge"
)

// A Picture selects the parts of a run's timeline for a standalone image.
type Picture struct {
	Title, Subtitle string
	// Panels replace the panels of the run's chart. Their series must be numeric.
	Panels []judge.Panel
}

// The layout of a picture, in pixels. pictureRow is the height of one plot with its title.
const (
	pictureHeader = 60
	pictureRow    = 90
	picturePlot   = 54
	pictureFooter = 22
)

// pictureView is the template data for a picture.
type pictureView struct {
	Picture
	Height, FrameHeight, AxisY, PlotHeight int
	// PanelTop and PanelHeight give the vertical range of the plots' paths.
	PanelTop, PanelHeight float64
	Ticks                 []tick
	Plots                 []picturePlotView
}

// picturePlotView is a panel whose ticks and limits are moved to a plot of height picturePlot.
type picturePlotView struct {
	panel
	Top int
}

// WriteTimelineSVG writes a run's timeline as an SVG image, 900 pixels wide, for use outside the
// HTML report. The image has its own background and follows the viewer's light or dark mode.
func WriteTimelineSVG(w io.Writer, r RunData, p Picture) error {
	if r.SeriesSet == nil {
		return errors.New("cannot draw the timeline: the run has no time series")
	}
	r.Prediction.Chart = judge.Chart{Window: r.Prediction.Chart.Window, Panels: p.Panels}
	c, err := newChart(r)
	if err != nil {
		return err
	}
	v := pictureView{Picture: p, PlotHeight: picturePlot, PanelTop: panelTop, PanelHeight: panelBottom - panelTop, Ticks: c.Ticks}
	for i, panel := range c.Panels {
		v.Plots = append(v.Plots, shrinkPanel(panel, pictureHeader+(i+1)*pictureRow-picturePlot-8))
	}
	v.AxisY = pictureHeader + len(v.Plots)*pictureRow + 2
	v.Height = v.AxisY + pictureFooter
	v.FrameHeight = v.Height - 1
	return writePage(w, "picture.svg.tmpl", "picture", v)
}

// shrinkPanel converts a panel of the HTML chart to a lower plot, which has room only for the
// first and the last tick of the value axis.
func shrinkPanel(p panel, top int) picturePlotView {
	shrink := func(y float64) float64 { return round3((y - panelTop) / (panelBottom - panelTop) * picturePlot) }
	out := picturePlotView{panel: p, Top: top}
	if n := len(p.Ticks); n > 2 {
		out.Ticks = []tick{p.Ticks[0], p.Ticks[n-1]}
	}
	for i := range out.Ticks {
		out.Ticks[i].At = shrink(out.Ticks[i].At)
	}
	for i := range out.Limits {
		out.Limits[i].Y = shrink(out.Limits[i].Y)
	}
	return out
}
