"""Reduces the runs of a cell to a median, a spread and a ratio."""

from statistics import median

from bench.suite.results import Cell


def number(value: float) -> str:
    """Rounds to three significant digits, but keeps whole numbers and at most three decimals."""
    return f"{value:,.0f}" if value >= 100 else f"{round(value, 3):.3g}"


def describe(cell: Cell, figure: str) -> str:
    values = cell.values(figure)
    if not cell.is_installed:
        return "not installed"
    if not values:
        return "failed" if cell.error else "not measured"
    text, lowest, highest = number(median(values)), number(min(values)), number(max(values))
    if lowest != highest:
        text += f" ({lowest}\N{EN DASH}{highest})"
    if cell.has_overlapped:
        text += "†"
    return f"{text}; run {len(cell.runs) + 1} failed" if cell.error else text


def is_complete(cell: Cell, figure: str) -> bool:
    return bool(cell.values(figure)) and not cell.error


def ratio(dividend: Cell, divisor: Cell, figure: str) -> str:
    if not (is_complete(dividend, figure) and is_complete(divisor, figure) and median(divisor.values(figure))):
        return ""
    value = median(dividend.values(figure)) / median(divisor.values(figure))
    return f"{value:,.0f}" if value >= 10 else f"{value:.2f}"
