using System.Xml;
using System.Xml.XPath;

namespace Ha.Api.CrmTools;

/// <summary>An <see cref="XPathNavigator"/> wrapper that limits the number of steps of an XPath evaluation. A short
/// expression with nested searches could otherwise take cubic time or worse.</summary>
/// <param name="inner">The navigator to wrap.</param>
/// <param name="budget">The remaining steps, shared by all copies of this navigator.</param>
internal sealed class BoundedNavigator(XPathNavigator inner, BoundedNavigator.Budget budget) : XPathNavigator
{
    // Reading this many characters of text counts as one step.
    private const int CharactersPerStep = 16;

    /// <inheritdoc/>
    public override string BaseURI => inner.BaseURI;

    /// <inheritdoc/>
    public override bool IsEmptyElement => inner.IsEmptyElement;

    /// <inheritdoc/>
    public override string LocalName => inner.LocalName;

    /// <inheritdoc/>
    public override string Name => inner.Name;

    /// <inheritdoc/>
    public override string NamespaceURI => inner.NamespaceURI;

    /// <inheritdoc/>
    public override XmlNameTable NameTable => inner.NameTable;

    /// <inheritdoc/>
    public override XPathNodeType NodeType => inner.NodeType;

    /// <inheritdoc/>
    public override string Prefix => inner.Prefix;

    /// <inheritdoc/>
    public override object? UnderlyingObject => inner.UnderlyingObject;

    /// <inheritdoc/>
    public override string Value
    {
        get
        {
            var text = inner.Value;
            budget.Take(1 + text.Length / CharactersPerStep);
            return text;
        }
    }

    /// <inheritdoc/>
    public override XPathNavigator Clone()
    {
        budget.Take(1);
        return new BoundedNavigator(inner.Clone(), budget);
    }

    /// <inheritdoc/>
    public override bool IsSamePosition(XPathNavigator other) =>
        other is BoundedNavigator one && inner.IsSamePosition(Of(one));

    /// <inheritdoc/>
    public override XmlNodeOrder ComparePosition(XPathNavigator? nav)
    {
        budget.Take(1);
        return nav is BoundedNavigator one ? inner.ComparePosition(Of(one)) : XmlNodeOrder.Unknown;
    }

    /// <inheritdoc/>
    public override bool MoveTo(XPathNavigator other) => Step(other is BoundedNavigator one && inner.MoveTo(Of(one)));

    /// <inheritdoc/>
    public override bool MoveToFirstAttribute() => Step(inner.MoveToFirstAttribute());

    /// <inheritdoc/>
    public override bool MoveToFirstChild() => Step(inner.MoveToFirstChild());

    /// <inheritdoc/>
    public override bool MoveToFirstNamespace(XPathNamespaceScope namespaceScope) =>
        Step(inner.MoveToFirstNamespace(namespaceScope));

    /// <inheritdoc/>
    public override bool MoveToId(string id) => Step(inner.MoveToId(id));

    /// <inheritdoc/>
    public override bool MoveToNext() => Step(inner.MoveToNext());

    /// <inheritdoc/>
    public override bool MoveToNextAttribute() => Step(inner.MoveToNextAttribute());

    /// <inheritdoc/>
    public override bool MoveToNextNamespace(XPathNamespaceScope namespaceScope) =>
        Step(inner.MoveToNextNamespace(namespaceScope));

    /// <inheritdoc/>
    public override bool MoveToParent() => Step(inner.MoveToParent());

    /// <inheritdoc/>
    public override bool MoveToPrevious() => Step(inner.MoveToPrevious());

    private static XPathNavigator Of(BoundedNavigator other) => other.Inner;

    private XPathNavigator Inner => inner;

    private bool Step(bool isDone)
    {
        budget.Take(1);
        return isDone;
    }

    /// <summary>The number of steps that an evaluation has left.</summary>
    internal sealed class Budget(long steps)
    {
        private long _left = steps;

        /// <summary>Subtracts the given number of navigation steps from the budget.</summary>
        /// <exception cref="XPathException">The budget is exhausted.</exception>
        public void Take(long steps)
        {
            _left -= steps;
            if (_left < 0)
            {
                throw new XPathException("the XPath expression visits too many XML nodes; use an explicit element path instead of //*");
            }
        }
    }
}
