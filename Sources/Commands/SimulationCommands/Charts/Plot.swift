/// A plot of one or more panels with curves, to be written as SVG.
///
/// Curves differ by marker and dash as well as by colour, so that they can be told apart in print without colour.
struct Plot: Sendable {
    var title: String
    /// A subtitle, which screen readers also use as the description.
    var summary: String
    var panels: [Panel]
    /// The width of a panel in pixels.
    var panelWidth: Double = 440
    /// The caveats of the data, which are written below the panels.
    var notes: [String] = []

    /// Curves with common axes.
    struct Panel: Sendable {
        var title: String
        var x: Axis
        var y: Axis
        var curves: [Curve]
        var periods: [Period] = []
    }

    /// A shaded range of the horizontal axis.
    struct Period: Sendable {
        var name: String
        var start: Double
        var end: Double
    }

    struct Axis: Sendable {
        /// The quantity and its unit, such as `time (ms)`.
        var label: String
        /// Whether the scale is logarithmic; `nil` decides from the values.
        var isLogarithmic: Bool?
    }

    /// A line through points.
    struct Curve: Sendable {
        var name: String
        /// A measurement and its formula have the same style.
        var style: Int
        var kind: Kind
        var points: [Point]
        /// A colour that is independent of the marker; `nil` for that of the style.
        var colour: Int?
    }

    enum Kind: Sendable {
        /// Points with markers, joined by a solid line.
        case measured
        /// Points with markers and no line.
        case scattered
        /// A dashed line without markers.
        case theory
        /// A dotted line without markers, for a second prediction.
        case expectation

        var hasMarkers: Bool { self == .measured || self == .scattered }
    }

    struct Point: Sendable {
        var x: Double
        var y: Double
        /// The upper end of a whisker; `nil` for none.
        var top: Double?
    }
}

extension Plot.Panel {
    /// The curves without the points that a logarithmic axis cannot show.
    var drawable: [Plot.Curve] {
        let scales = (scale(\.x), scale(\.y))
        return curves.map { curve in
            var curve = curve
            curve.points.removeAll { !scales.0.canShow($0.x) || !scales.1.canShow($0.y) }
            return curve
        }.filter { !$0.points.isEmpty }
    }

    var xScale: Scale { scale(\.x) }
    var yScale: Scale { scale(\.y) }

    private func scale(_ side: KeyPath<Plot.Point, Double>) -> Scale {
        let isX = side == \Plot.Point.x
        var values = curves.flatMap { $0.points.map { $0[keyPath: side] } }
        if isX { values += periods.flatMap { [$0.start, $0.end] } }
        if !isX { values += curves.flatMap { $0.points.compactMap { $0.top } } }
        return Scale(values, isLogarithmic: isX ? x.isLogarithmic : y.isLogarithmic, startsAtZero: !isX)
    }
}
