namespace Ha.InformationBase.Xml;

/// <summary>A pull parser over the elements of untrusted XML, with size limits. It accepts no DTD and no entities
/// except the five predefined ones, and never loads external resources.</summary>
internal abstract class CibXmlSource
{
    /// <summary>The maximum number of characters in a file; twice what 32 nodes with 2,000 resources need.</summary>
    public const int MaxCharacters = 96 * 1024 * 1024;

    /// <summary>The maximum nesting depth of elements. A real CIB is about 12 levels deep.</summary>
    public const int MaxDepth = 64;

    /// <summary>The maximum number of elements in a file.</summary>
    public const int MaxElements = 2_000_000;

    /// <summary>The maximum number of attributes of an element.</summary>
    public const int MaxAttributes = 256;

    /// <summary>The maximum size of a start tag in bytes, which also limits attribute values.</summary>
    public const int MaxTagBytes = 1024 * 1024;

    /// <summary>True if the most recently opened element is self-closing, so that no end tag follows.</summary>
    public bool IsEmpty { get; protected set; }

    /// <summary>The depth of the most recently opened element. The root has depth 0.</summary>
    public int Depth { get; protected set; }

    /// <summary>Reads the start tag of the root element.</summary>
    public abstract CibElement OpenRoot();

    /// <summary>Reads the start tag of the next child of the open element at <paramref name="parentDepth"/>.</summary>
    /// <returns>Null after the parent's end tag has been read.</returns>
    public abstract CibElement? OpenNext(int parentDepth);

    /// <summary>Reads all descendants of the most recently opened element into it.</summary>
    public CibElement ReadDescendants(CibElement element)
    {
        var left = MaxElements;
        _ = ReadDescendants(element, ref left);
        return element;
    }

    /// <summary>Reads the descendants of the most recently opened element into it, up to a limit.</summary>
    /// <param name="element">The most recently opened element.</param>
    /// <param name="left">The remaining number of elements allowed; decremented for each element read.</param>
    /// <returns>The first element over the limit, at which reading stops; null if everything was read.</returns>
    public CibElement? ReadDescendants(CibElement element, ref int left)
    {
        if (IsEmpty)
        {
            return null;
        }

        var depth = Depth;
        while (OpenNext(depth) is { } child)
        {
            element.Add(child);
            if (--left < 0)
            {
                return child;
            }

            if (ReadDescendants(child, ref left) is { } tooMuch)
            {
                return tooMuch;
            }
        }

        return null;
    }

    /// <summary>Reads to the end of the document. Only comments may follow the root element.</summary>
    public abstract void Finish();
}
